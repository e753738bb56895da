using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Host.Server;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Cursors;

/// <summary>
/// Two nodes with the same messages in different orders: a1 a2 a3 b1 on the first, and b1 a1 a2 a3
/// on the second. The first three share an entry.
/// </summary>
public sealed class TwoNodes : IAsyncLifetime
{
    private readonly Cluster _cluster = new(new MemoryNetwork(), onDisk: false);
    private readonly List<ApiServer> _servers = [];

    public GossipNode A { get; private set; } = null!;

    public GossipNode B { get; private set; } = null!;

    public string ApiOfA => _servers[0].Address;

    public string ApiOfB => _servers[1].Address;

    public async Task InitializeAsync()
    {
        (A, B) = (await _cluster.StartAsync("a", null), await _cluster.StartAsync("b", null));
        await A.PublishManyAsync("news", ["a1", "a2", "a3"]);
        await B.PublishAsync("news", "b1");
        await _cluster.StartAsync("relay", null, A, B);
        await Cluster.ConvergeAsync(4, A, B);
        _servers.AddRange(await ListenAsync(A), await ListenAsync(B));
    }

    public async Task DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.BeginStopAsync();
            await server.DisposeAsync();
        }

        await _cluster.DisposeAsync();
    }

    /// <summary>Starts an API. Without a node it answers as one that is starting.</summary>
    internal static async Task<ApiServer> ListenAsync(
        GossipNode? node, string address = "127.0.0.1:0")
    {
        var options = node?.Options ?? new() { Network = RigDefaults.Network };
        var server = await new ApiServer(
            new(options, address), NullLoggerFactory.Instance, TimeProvider.System)
            .ListenAsync(default);
        if (node is not null)
        {
            server.Serve(node, options, TimeProvider.System);
        }

        return server;
    }
}
