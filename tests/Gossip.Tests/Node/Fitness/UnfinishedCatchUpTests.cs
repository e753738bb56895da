using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Gossip.Tests.Runtime;

namespace Gossip.Tests.Fitness;

/// <summary>A first catch-up that has not begun, or was cut short, does not count.</summary>
[Row("G27")]
[Slow]
public sealed class UnfinishedCatchUpTests
{
    [Fact]
    public async Task New_nodes_do_not_vouch_for_each_other_after_their_source_has_gone()
    {
        var network = new MemoryNetwork();
        var withheld = WithholdingStore.Open();
        await using var cluster = new Cluster(network, onDisk: false);
        var old = await cluster.StartAsync("old", null, withheld.Store);
        await Cluster.PublishAsync(old, "old");
        var first = await cluster.StartAsync("first", Impatient, old);
        await UntilAsync(first, FitnessCause.Receiving);
        await cluster.KillAsync(old);
        withheld.Release();
        await UntilAsync(first, FitnessCause.Interrupted);

        var second = await cluster.StartAsync("second", Impatient, first);
        await Cluster.CompareAsync(second, 1);

        Assert.False(await second.WaitForCatchUpAsync("news"));
        Assert.False(await first.WaitForCatchUpAsync("news"));
        await cluster.StartAsync("old", null, withheld.Store, first);
        await UntilAsync(second, FitnessCause.None);
        Assert.Equal(["old"], await Cluster.ReadAllAsync(second));
    }

    [Fact]
    public async Task A_new_cluster_becomes_current_although_one_of_its_nodes_never_starts()
    {
        var absent = Ports.FindAddress();
        await using var cluster = new Cluster(onDisk: false)
        {
            Tune = (_, o) => Impatient(o) with { Bootstrap = [.. o.Bootstrap, absent] },
        };
        var first = await cluster.StartAsync("first", null);
        Assert.False(await first.WaitForCatchUpAsync());

        var second = await cluster.StartAsync("second", null, first);

        await UntilAsync(first, FitnessCause.None);
        await UntilAsync(second, FitnessCause.None);
    }

    [Fact]
    public async Task A_topic_that_a_slow_application_joins_before_the_first_probe_is_awaited()
    {
        var withheld = WithholdingStore.Open();
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var old = await cluster.StartAsync("old", null, withheld.Store);
        await Cluster.PublishAsync(old, "old");
        var node = await cluster.StartAsync("new", o => Impatient(o) with { Topics = [] }, old);
        await Task.Delay(node.Options.Times.CatchUpTimeout * 1.1, TimeProvider.System);

        await node.JoinAsync(Cluster.Topic, default);
        await UntilAsync(node, FitnessCause.Receiving);
        var reasons = await node.CheckAsync();
        withheld.Release();

        Assert.Contains("it is receiving messages", Assert.Single(reasons));
    }

    [Fact]
    public async Task A_topic_that_is_still_being_joined_has_not_caught_up()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var store = DispatchProxy.Create<IEntryStore, ScriptedStore>();
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resumed = new TaskCompletionSource();
        var node = await cluster.StartAsync(
            "new", o => Impatient(o) with { Topics = [], Bootstrap = ["absent:1"] }, store);
        ((ScriptedStore)store).Script[nameof(IEntryStore.LoadAsync)] = LoadLaterAsync;
        var joined = node.JoinAsync(Cluster.Topic, default);
        await stalled.Task;

        var reasons = node.Status().NotReady;
        var caughtUp = node.WaitForCatchUpAsync();
        resumed.SetResult();
        await joined;

        Assert.Contains("'news'", Assert.Single(reasons));
        Assert.False(await caughtUp);

        async Task<TopicRecord> LoadLaterAsync(Func<object?> load)
        {
            stalled.TrySetResult();
            await resumed.Task;
            return await (Task<TopicRecord>)load()!;
        }
    }

    private static GossipOptions Impatient(GossipOptions options) => options with
    {
        Times = options.Times with { CatchUpTimeout = TimeSpan.FromSeconds(2) },
    };

    private static Task UntilAsync(GossipNode node, FitnessCause cause)
    {
        var topic = TopicId.OfPublic(Cluster.Topic);
        return GroupRig.UntilAsync(
            () => node.Conditions.LastReportOf(topic).Cause == cause,
            () => $"{node.Conditions.LastReportOf(topic)}");
    }
}
