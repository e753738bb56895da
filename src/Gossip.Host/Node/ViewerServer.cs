using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using Gossip.Host.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Node;

/// <summary>The viewer of a shared database, behind a node's API on loopback.</summary>
internal sealed class ViewerServer : IAsyncDisposable
{
    private readonly GossipNode _node;
    private readonly ApiServer _api;
    private readonly ILoggerFactory _logs;

    private ViewerServer(GossipNode node, ApiServer api, ILoggerFactory logs) =>
        (_node, _api, _logs) = (node, api, logs);

    public string Address => _api.Address;

    public DatabaseShape Database => DatabaseShape.Of(_node.Viewer!);

    /// <exception cref="CommandException">The database or the port cannot be used.</exception>
    public static async Task<ViewerServer> StartAsync(
        ViewerSettings settings, Terminal terminal, TimeProvider time, CancellationToken stop)
    {
        // The log of a node would speak of its own peers and store. The API reports its failures.
        var starting = ViewerNode.StartAsync(
            settings.Connection, settings.Network, NullLoggerFactory.Instance, time, stop);
        var logs = NodeLogs.Create(terminal.IsJson, LogLevel.Error);
        var api = new ApiServer(new Settings(new(), $"127.0.0.1:{settings.Port}"), logs, time)
        {
            Viewer = new(settings.Secret),
        };
        GossipNode? node = null;
        try
        {
            node = await starting;
            api.Serve(node, node.Options, time);
            await api.ListenAsync(stop);
            return new(node, api, logs);
        }
        catch (Exception e)
        {
            // A server that has failed to listen has disposed of itself.
            await (node?.DisposeAsync() ?? api.DisposeAsync());
            logs.Dispose();
            switch (e)
            {
                case GossipException refusal:
                    throw CommandException.AtStart(refusal);
                case IOException:
                    throw CommandException.Failed(
                        "api-address", $"{e.Message} Choose another port with --port.");
                default:
                    throw;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _api.BeginStopAsync();
        await _node.DisposeAsync();
        await _api.DisposeAsync();
        _logs.Dispose();
    }
}

/// <summary>What a viewer shows, and to whom. It is no record, which would print its secrets.
/// </summary>
internal sealed class ViewerSettings
{
    public required string Connection { get; init; }

    /// <summary>Null for the only network of the database.</summary>
    public string? Network { get; init; }

    /// <summary>0 selects a free port.</summary>
    public int Port { get; init; }

    /// <summary>The only token that is admitted; null admits whom a node without tokens does.
    /// </summary>
    public string? Secret { get; init; }

    public static string DrawSecret() => RandomNumberGenerator.GetHexString(64);
}
