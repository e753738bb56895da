using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Memory;

/// <summary>What operators and the TestKit see of memory topics.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryOperationTests
{
    private const string Topic = "memory:readings";

    private static readonly TimeSpan Keep = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_peer_with_shorter_limits_counts_for_acknowledgements()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", Keeping(Keep * 2));
        var b = await cluster.StartAsync("b", Keeping(Keep), a);
        await b.JoinAsync(new(Topic));

        await a.PublishAsync(Topic, "21.5", new() { Acks = Acks.Peers(1) });

        var limits = (await StatusAsync(a)).Limits;
        Assert.Empty(limits.ShorterPeers);
        Assert.Equal((Keep * 2, "retention.topics: memory:*"), (limits.Keep, limits.KeepReason));
        Assert.Equal(
            (16 << 20, "retention.memory-topic-bytes-max"),
            (limits.BytesMax, limits.BytesMaxReason));
    }

    [Fact]
    public async Task Beginnings_that_have_gone_are_no_fault_of_a_new_node()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", Keeping(Keep));
        var b = await cluster.StartAsync("b", Keeping(Keep), a);
        await a.JoinAsync(new(Topic));
        await b.JoinAsync(new(Topic));
        var gone = await b.PublishAsync(Topic, "gone", new() { Acks = Acks.Peers(1) });
        await cluster.StopAsync(b);
        await a.PublishAsync(Topic, "purged");
        await a.PurgeTopicAsync(Topic);
        await a.PublishAsync(Topic, "kept");

        var c = await cluster.StartAsync("c", Keeping(Keep), a);
        await c.SubscribeAsync<string>(Topic, new() { Start = StartAt.Beginning })
            .FirstAsync(message => message.Value == "kept");
        await Cluster.UntilAsync(
            async () => (await StatusAsync(c)).Condition == TopicCondition.Current,
            () => "the topic is not current");

        Assert.Empty((await StatusAsync(c)).Lost);
        Assert.DoesNotContain(c.Status().Problems, problem => problem.Topic == Topic);
        var verified = await c.VerifyAsync(new(Topic), null).LastAsync();
        Assert.Equal((true, 0, 0), (verified.IsComplete, verified.Damaged, verified.Missing));
        var diagnosis = await c.DiagnoseAsync(gone.Id, c.Did, new(Topic));
        Assert.Contains(
            diagnosis.Findings,
            finding => finding.Evidence.Contains("memory topic", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_purge_and_a_leave_need_no_copy_on_a_peer()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", Keeping(Keep));
        await node.PublishManyAsync(Topic, ["one", "two"]);

        var purged = await node.PurgeTopicAsync(Topic);
        await node.PublishAsync(Topic, "three");
        var left = await node.LeaveTopicAsync(Topic);

        Assert.Equal((2, 1), (purged.Messages, left.Messages));
    }

    [Fact]
    public async Task A_backup_has_the_policy_but_no_messages()
    {
        await using var cluster = new Cluster();
        var owner = await cluster.StartAsync("a", null);
        var topic = await owner.CreateTopicAsync("memory:presence");
        await owner.PublishAsync(topic, "before");
        var backup = cluster.DirectoryOf("backup.zip");
        GossipBackup.Write(cluster.DirectoryOf("a"), backup, null);
        await cluster.StopAsync(owner);

        GossipBackup.Restore(backup, cluster.DirectoryOf("restored"), null);
        owner = await cluster.StartAsync("restored", null);
        await owner.PublishAsync(topic, "after");

        var first = await owner.SubscribeAsync<string>(topic, new() { Start = StartAt.Beginning })
            .FirstAsync();
        Assert.Equal("after", first.Value);
    }

    [Fact]
    public async Task A_test_cluster_waits_for_the_messages_of_a_memory_topic()
    {
        await using var cluster = await TestCluster.StartAsync(2, null, new() { Topics = [Topic] });
        var patience = cluster.Timeout;
        cluster.Partition(0);
        await cluster[0].PublishAsync(Topic, "21.5");

        cluster.Timeout = TimeSpan.FromMilliseconds(100);
        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => cluster.WaitForConvergenceAsync());
        Assert.Contains("Node 1 lacks 1 of 1", timeout.Message, StringComparison.Ordinal);

        cluster.Timeout = patience;
        cluster.Heal();
        await cluster.WaitForConvergenceAsync();
    }

    private static Func<GossipOptions, GossipOptions> Keeping(TimeSpan keep) => options =>
        options with
        {
            Retention = options.Retention with
            {
                Topics =
                [
                    new("memory:*") { Keep = keep },
                    new("*") { BytesMax = 1 << 30 },
                ],
            },
        };

    private static async Task<TopicStatus> StatusAsync(GossipNode node) =>
        (await node.TopicsAsync()).Single(status => status.Name.Value == Topic);
}
