using System.Text;
using Gossip.Actors;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Lifecycle;

/// <summary>Runs nodes whose list of features is empty, over TCP.</summary>
[Row("G33")]
public sealed class NodeCoreTests : IAsyncLifetime
{
    private static readonly TopicId Topic = TopicId.OfPublic(Cluster.Topic);

    private readonly Cluster _cluster = new();
    private readonly List<NodeCore> _cores = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_cores.Select(core => core.DisposeAsync().AsTask()));
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Nodes_without_features_replicate_old_and_new_entries()
    {
        var first = await StartAsync("first");
        await PublishAsync(first, "old");
        var second = await StartAsync("second", first.Setup.Self.ListenAddress);

        await ExpectAsync(second, "old");
        await PublishAsync(second, "new");

        await ExpectAsync(first, "old", "new");
        Assert.Empty(second.Frame.Problems.Read());
        Assert.DoesNotContain("/user/gossip/groups", first.Frame.Machines.All.Select(a => a.Path));
    }

    [Fact]
    public async Task A_node_without_features_relays_between_complete_nodes()
    {
        var relay = await StartAsync("relay");
        var author = await _cluster.StartAsync("a", DialRelay);
        var reader = await _cluster.StartAsync("b", DialRelay);

        await Cluster.PublishAsync(author, "relayed");

        await Cluster.ConvergeAsync(1, author, reader);
        await ExpectAsync(relay, "relayed");

        GossipOptions DialRelay(GossipOptions usual) =>
            usual with { Bootstrap = [relay.Setup.Self.ListenAddress] };
    }

    private static async Task PublishAsync(NodeCore core, string text) =>
        await core.Messaging.Publisher.PublishAsync(
            Topic, [new Payload(Encoding.UTF8.GetBytes(text))], new(), default);

    private static async Task ExpectAsync(NodeCore core, params string[] texts)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        await core.Frame.Watermarks.WaitBeyondAsync(Topic, texts.Length - 1, deadline.Token);
        var read = await core.StoreAccess.Store.ReadDeliveredAsync(Topic, 0, 9, 999, default);
        Assert.Equal(texts, read.Select(e => Encoding.UTF8.GetString(e.Payloads[0].Data.Span)));
    }

    private async Task<NodeCore> StartAsync(string name, params string[] bootstrap)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            DataDirectory = _cluster.DirectoryOf(name),
            Listen = "127.0.0.1:0",
            Bootstrap = [.. bootstrap],
            Topics = [Cluster.Topic],
            Cluster = false,
            MembersOnly = RigDefaults.MembersOnly,
            Discovery = new() { Exchange = false },
            Times = RigDefaults.Times,
        };
        var setup = await GossipSetup
            .PrepareAsync(options, new(), isOwn: true, TimeProvider.System, default);
        var system = NodeSystem.Start(setup, NullLogger.Instance);
        _cores.Add(await NodeCore.StartAsync(system, NullLogger.Instance, core => core, default));
        return _cores[^1];
    }
}
