using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Groups;

/// <summary>Starts and replaces the hosts of applications, and records what they handle.</summary>
internal sealed class Deployments : IAsyncDisposable
{
    public const string Topic = "orders";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly ConcurrentDictionary<GossipNode, IHost> _hosts = [];

    /// <summary>A shared database, which replaces the disks.</summary>
    public string? Database { get; init; }

    public ShiftedClock Clock { get; } = new();

    public ConcurrentQueue<(string Application, string Message)> Handled { get; } = new();

    public string DirectoryOf(string disk) => Path.Combine(_directory.FullName, disk);

    public string[] HandledBy(string application) =>
    [
        .. Handled.Where(each => each.Application == application).Select(each => each.Message)
            .Order(StringComparer.Ordinal),
    ];

    public static async Task<NodeProblem> ProblemAsync(GossipNode node, string code)
    {
        NodeProblem? found = null;
        await GroupRig.UntilAsync(
            () => (found = ProblemOf(node, code)) is not null, () => $"no problem {code}");
        return found!;
    }

    public static NodeProblem? ProblemOf(GossipNode node, string code) =>
        node.Status().Problems.FirstOrDefault(problem => problem.Code == code);

    public async Task<GossipNode> StartAsync(
        string disk, string application, Action<GossipBuilder> register, params GossipNode[] peers)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            Bootstrap = [.. peers.Select(peer => peer.Address!)],
            Times = RigDefaults.Times with { RoundInterval = TimeSpan.FromSeconds(0.2) },
        };
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = application });
        Clock.AddTo(builder.Services.AddSingleton(this));
        register(builder.Services.AddGossip(Database is null
            ? options with { DataDirectory = DirectoryOf(disk) }
            : options with { SharedDatabase = Database }));
        var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        _hosts[node] = host;
        return node;
    }

    public async Task StopAsync(GossipNode node)
    {
        if (_hosts.TryRemove(node, out var host))
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    public Task UntilHandledAsync(string application, int count) => GroupRig.UntilAsync(
        () => HandledBy(application).Length >= count, () => string.Join(", ", Handled));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Keys.Select(StopAsync));
        _directory.Delete(recursive: true);
    }

    internal class Handler(Deployments deployments, IHostEnvironment host) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            deployments.Handled.Enqueue((host.ApplicationName, message.Value));
            return Task.CompletedTask;
        }
    }

    internal sealed class OtherHandler(Deployments deployments, IHostEnvironment host)
        : Handler(deployments, host);
}
