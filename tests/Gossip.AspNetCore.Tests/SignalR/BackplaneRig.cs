using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>Web applications with a backplane, on nodes whose network a test can cut.</summary>
internal sealed class BackplaneRig : IAsyncDisposable
{
    public const string Topic = "memory:_cluster/signalr/shop";

    /// <summary>Only a test that skips time reaches it.</summary>
    public static readonly TimeSpan InstanceTimeout = TimeSpan.FromDays(1);

    private readonly MemoryNetwork _network = new();
    private readonly List<WebInstance> _instances = [];
    private readonly List<GossipNode> _nodes = [];

    public BackplaneRig() => Cluster = new(_network, onDisk: false)
    {
        Time = name => new ShiftedClock { Shift = ClockErrors.GetValueOrDefault(name) },
    };

    public Cluster Cluster { get; }

    /// <summary>The clock of the backplanes. The nodes have their own.</summary>
    public ShiftedClock Clock { get; } = new();

    public Dictionary<string, TimeSpan> ClockErrors { get; } = [];

    public LoggedWarnings Log { get; } = new() { Level = LogLevel.Information };

    public Func<GossipOptions, GossipOptions> TuneNode { get; init; } = options => options;

    public Action<GossipBackplaneOptions> TuneBackplane { get; init; } = _ => { };

    public static Task UntilAsync(Func<bool> condition, string expected) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => expected);

    /// <summary>Starts a cluster member that dials all earlier ones.</summary>
    public async Task<GossipNode> StartNodeAsync(string name)
    {
        var node = await Cluster.StartAsync(
            name,
            options => TuneNode(options with
            {
                Topics = [],
                MemberSecretFile = Cluster.DirectoryOf("member.secret"),
                Times = options.Times with { RedialMax = TimeSpan.FromMilliseconds(250) },

                // On a slow machine, the default of one minute could end a short partition.
                Retention = new() { Topics = [new(Topic) { Keep = TimeSpan.FromHours(1) }] },
            }),
            [.. _nodes]);
        _nodes.Add(node);
        return node;
    }

    /// <summary>Starts an instance, and waits until it has met the others of its application.
    /// </summary>
    public async Task<WebInstance> StartAsync(
        string name, string application = "shop", TimeProvider? clock = null)
    {
        var instance = await StartAsync(await StartNodeAsync(name), application, clock);
        foreach (var other in _instances.Where(i => i != instance && i.Application == application))
        {
            await MeetAsync(instance, other);
            await MeetAsync(other, instance);
        }

        return instance;
    }

    public async Task<WebInstance> StartAsync(
        GossipNode node, string application = "shop", TimeProvider? clock = null)
    {
        var instance = await WebInstance.StartAsync(node, clock ?? Clock, Log, options =>
        {
            options.ApplicationName = application;
            options.InstanceTimeout = InstanceTimeout;
            TuneBackplane(options);
        });
        _instances.Add(instance);
        return instance;
    }

    /// <summary>Keeps two nodes from connecting, also before they have started.</summary>
    public void Cut(string one, string other) => _network.Cut(one, other);

    public void Isolate(GossipNode node) =>
        _nodes.ForEach(other => _network.Cut(NameOf(node), NameOf(other)));

    public void Heal(GossipNode node) =>
        _nodes.ForEach(other => _network.Heal(NameOf(node), NameOf(other)));

    public async Task KillAsync(WebInstance instance)
    {
        _nodes.Remove(instance.Node);
        _instances.Remove(instance);
        await Cluster.KillAsync(instance.Node);
        await instance.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(instance => instance.StopAsync()));
        await Task.WhenAll(_instances.Select(instance => instance.DisposeAsync().AsTask()));
        await Cluster.DisposeAsync();
        Log.Dispose();
    }

    private static string NameOf(GossipNode node) => node.Address!.Split(':')[0];

    private static async Task MeetAsync(WebInstance sender, WebInstance receiver)
    {
        await using var client = await receiver.ConnectAsync();
        await sender.Chat.Clients.Client(client.Id).SayAsync("hello");
        await client.ExpectAsync("hello");
    }
}
