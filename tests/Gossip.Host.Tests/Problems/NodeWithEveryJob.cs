using System.Text.RegularExpressions;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Discovery;
using Gossip.Actors.Entities;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.PublishSubscribe;
using Gossip.Actors.Storage;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Problems;

/// <summary>
/// A site of a hub that uses every feature with a job. All of its jobs fail until they are
/// repaired, so even those that end soon keep their actors.
/// </summary>
internal sealed partial class NodeWithEveryJob : IAsyncDisposable
{
    public const string Page = "docs/internals/architecture.md";

    private static readonly ConsumerGroupOptions OneHandler =
        new() { MaxConcurrency = 1, JoinTimeout = TimeSpan.Zero };

    private readonly Cluster _cluster = new(onDisk: false);
    private readonly JoinRefusingStore _store = new();

    private NodeWithEveryJob()
    {
    }

    /// <summary>The names in the table of jobs.</summary>
    public static string[] DocumentedJobs { get; } =
    [
        .. JobRow().Matches(SourceTree.Read(Page).Split("\n## Jobs\n")[1].Split("\n## ")[0])
            .SelectMany(row => row.Groups["name"].Captures).Select(name => name.Value)
            .Order(StringComparer.Ordinal),
    ];

    public JobFaults Faults { get; } = new();

    public ServedApplication App { get; private set; } = null!;

    /// <summary>Completes when both consumer groups have handled a message.</summary>
    public Task Handled { get; private set; } = Task.CompletedTask;

    public static async Task<NodeWithEveryJob> StartAsync()
    {
        var rig = new NodeWithEveryJob();
        await rig.UseAllFeaturesAsync();
        await Cluster.UntilAsync(
            () => Task.FromResult(!DocumentedJobs.Except(rig.FailingJobs()).Any()),
            () => $"not failing: {string.Join(' ', DocumentedJobs.Except(rig.FailingJobs()))}");
        return rig;
    }

    /// <summary>The names of the failing jobs, in the order of the node's list.</summary>
    public IEnumerable<string> FailingJobs() =>
        from problem in App.Node.Problems.Read()
        where problem.Code == NodeProblemCodes.JobFailed
        select problem.Subject!.Split('/')[0];

    public async ValueTask DisposeAsync()
    {
        Faults.RepairAll();
        await App.DisposeAsync();
        await _cluster.DisposeAsync();
        await _store.DisposeAsync();
    }

    [GeneratedRegex(@"^\| (?:`(?<name>[a-z-]+)`(?:, )?)+ \|", RegexOptions.Multiline)]
    private static partial Regex JobRow();

    private async Task UseAllFeaturesAsync()
    {
        var hub = await _cluster.StartHubAsync(new() { CommonTopic = false });
        var options = FleetNodes.SiteOptions(hub) with
        {
            Topics = [new("news"), TopicRef.AllOfMembers],
        };
        var parts = new GossipDependencies { Store = _store, PeerSources = [new NoPeers()] };
        App = await ServedApplication.StartAsync(services => services
            .AddGossip(options with
            {
                Discovery = options.Discovery with { Exchange = true },
                Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(1) },
            })
            .WithParts(_ => Faults.AddTo(parts))
            .WithReplicatedEntity<Notifying>("orders")
            .AddLatest<string>("fleet/never@hub"));
        var node = App.Node;
        await hub.Fleet.AddAsync("oslo", [$"{node.Did}"]);
        await GossipPubSub.Get(node.System).Mediator
            .Ask(new Subscribe("news", node.System.ActorOf(Props.Empty, "listener")));
        await node.PublishAsync("news", "later", new() { Delay = TimeSpan.FromMilliseconds(1) });
        await node.DeclareRecurringMessageAsync("leap", "0 12 29 2 *", "news", _ => "leap day");
        await node.ResolveStartAsync("news", await ReadForeignCursorAsync());
        var own = await node.Policies.CreateAsync("own/a", new());
        await node.PublishAsync(own.Name.Value, "now");
        Handled = Task.WhenAll(
            HandleOneAsync("news", "one"), HandleOneAsync($"own/*@{node.Did}", "all"));

        await node.StartResponderAsync<string, string>(
            "news", (request, _) => Task.FromResult(request.Value));

        // A pattern's handlers start when its first readers have, so these need no reader.
        await node.Groups.JoinAsync<string>(
            $"none/*@{node.Did}", "idle", (_, _) => Task.CompletedTask, OneHandler);
    }

    /// <summary>Returns a start after a message that the node never gets.</summary>
    private async Task<StartAt> ReadForeignCursorAsync()
    {
        var stranger = await _cluster.StartAsync("stranger", null);
        await stranger.PublishAsync("news", "lost");
        var read = stranger.SubscribeAsync<string>("news", new() { Start = StartAt.Beginning });
        var cursor = await read.Select(message => message.Cursor).FirstAsync();
        await _cluster.StopAsync(stranger);
        return StartAt.After(cursor);
    }

    private async Task HandleOneAsync(string topic, string group)
    {
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await App.Node.Groups.JoinAsync<string>(
            topic, group, (_, _) => Task.FromResult(handled.TrySetResult()), OneHandler);
        await handled.Task;
    }

    /// <summary>Makes the node repeat the join of the topic that its hub offers.</summary>
    private sealed class JoinRefusingStore() : DelegatingStore(new MemoryStore())
    {
        private int _joins;

        public override Task JoinAsync(
            TopicRef topic, TopicCommit? first, CancellationToken stop) =>
            FleetTopics.SiteOf(topic.Name.Value) is not null
            && Interlocked.Increment(ref _joins) == 1
                ? Task.FromException(new StoreException(StoreFault.Full, "The disk is full."))
                : base.JoinAsync(topic, first, stop);
    }

    private sealed class NoPeers : IPeerSource
    {
        public Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop) =>
            Task.CompletedTask;
    }

    [EventName("mark")]
    private sealed record Mark;

    private sealed class Notifying : ReplicatedEntity<Mark, Mark, int>
    {
        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Mark command) => Store(command);

        protected internal override int Apply(int state, Mark change, EventContext context) =>
            state + 1;

        protected internal override Task OnStoredAsync(
            StoredEvent<Mark, int> stored, CancellationToken stop) => Task.CompletedTask;
    }
}
