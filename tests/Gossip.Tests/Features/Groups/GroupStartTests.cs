using System.Diagnostics;
using Gossip.Actors;
using Gossip.TestKit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Where a new consumer group begins, on real nodes.</summary>
[Row("G23")]
[Slow]
public sealed class GroupStartTests
{
    private static readonly ConsumerGroupOptions FromNow =
        GroupRig.Options with { Start = StartAt.Now };

    private readonly GroupRig _rig = new();

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task The_start_applies_only_while_the_group_is_new(int last)
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var options = last == 0 ? FromNow : FromNow with { Start = StartAt.Last(last) };
        await _rig.PublishAsync(node, GroupRig.Numbers(0, 10));
        await _rig.JoinAsync(node, "a", options);
        await _rig.PublishAsync(node, "0010");
        await _rig.FinishedAsync(last + 1, node);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);
        await _rig.PublishAsync(node, GroupRig.Numbers(11, 10));
        await _rig.JoinAsync(node, "a", options);
        await _rig.FinishedAsync(last + 11, node);

        Assert.Equal(GroupRig.Numbers(10 - last, last + 11), _rig.Messages.Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_worker_that_joins_before_its_node_has_the_topic_skips_the_old_messages(
        int last)
    {
        // The nodes must meet within the join timeout, so a slow machine tries a longer one.
        var options = FromNow with { Start = last == 0 ? StartAt.Now : StartAt.Last(last) };
        for (var seconds = 1; ; seconds *= 2)
        {
            await using var cluster =
                await TestCluster.StartAsync(2, null, new() { Topics = ["news"] });
            var (old, fresh, rig) = (cluster[0].Node, cluster[1].Node, new GroupRig());
            await PartitionAsync(cluster);
            await rig.PublishAsync(old, GroupRig.Numbers(0, 50));
            await NextMillisecondAsync();
            var (watch, timeout) = (Stopwatch.StartNew(), TimeSpan.FromSeconds(seconds));
            await rig.JoinAsync(fresh, "fresh", options with { JoinTimeout = timeout });
            await rig.PublishAsync(old, "0050");
            cluster.Heal();
            await Cluster.ConvergeAsync(51, old, fresh);
            if (watch.Elapsed < timeout / 2)
            {
                await rig.FinishedAsync(1, fresh);
                Assert.Equal(GroupRig.Numbers(50 - last, last + 1), rig.Messages.Order());
                return;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_worker_that_wrongly_took_the_group_for_new_neither_skips_nor_repeats(
        bool hadStart)
    {
        await using var cluster =
            await TestCluster.StartAsync(2, null, new() { Topics = ["news"] });
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        await _rig.PublishAsync(a, GroupRig.Numbers(0, 10));
        await Cluster.ConvergeAsync(10, a, b);
        await PartitionAsync(cluster);

        // A worker waits this long for its configured peers before it begins without them.
        var impatient = FromNow with { WorkerTimeout = TimeSpan.FromSeconds(1) };

        // The group exists on one side, and the other has a message that it has not handled.
        var first = await _rig.JoinAsync(a, "a", hadStart ? impatient : GroupRig.Options);
        await _rig.PublishAsync(a, "0010");
        await _rig.FinishedAsync(hadStart ? 1 : 11, a);
        await first.DisposeAsync();
        await _rig.PublishAsync(b, "0011");
        await _rig.JoinAsync(b, "b", impatient);
        await _rig.DividedAsync(b, 1);
        await _rig.PublishAsync(b, "0012");
        await _rig.FinishedAsync(hadStart ? 2 : 12, b);
        cluster.Heal();
        await Cluster.ConvergeAsync(13, a, b);
        await _rig.FinishedAsync(0, a, b);

        // The message that arrives as the partition ends may run before the progress does.
        Assert.Equal(
            hadStart ? GroupRig.Numbers(10, 3) : GroupRig.Numbers(0, 13),
            _rig.Handled.Where(each => each != ("b", "0010")).Select(each => each.Message).Order());
    }

    /// <summary>A message from the millisecond of a join counts as a later one.</summary>
    private static Task NextMillisecondAsync()
    {
        var next = TimeProvider.System.GetUtcNow().AddMilliseconds(1);
        return GroupRig.UntilAsync(() => TimeProvider.System.GetUtcNow() >= next, () => $"{next}");
    }

    /// <summary>A node lists its peers with a delay, so it must have listed them first.</summary>
    private static async Task PartitionAsync(TestCluster cluster)
    {
        await UntilPeersAsync(1);
        cluster.Partition(0);
        await UntilPeersAsync(0);

        Task UntilPeersAsync(int peers) => Task.WhenAll(cluster.Nodes.Select(node =>
            Cluster.UntilAsync(
                async () => (await Cluster.StatusAsync(node.Node)).Lags.Length == peers,
                () => $"a node does not list {peers} peers")));
    }
}
