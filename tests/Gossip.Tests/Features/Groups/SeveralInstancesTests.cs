using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Groups;

/// <summary>Consumer groups on several real nodes.</summary>
[Row("G23")]
[Slow]
public sealed class SeveralInstancesTests
{
    private readonly GroupRig _rig = new();

    [Fact]
    public async Task Each_message_is_handled_once_and_in_key_order_while_workers_come_and_go()
    {
        await using var cluster = new Cluster();
        var (a, b, c) = await StartThreeAsync(cluster);
        var first = await _rig.JoinAsync(a, "a");
        var published = 0;
        await PublishAsync(a);
        await _rig.JoinAsync(b, "b");
        await _rig.JoinAsync(c, "c");
        await PublishAsync(a);
        await _rig.DividedAsync(a, 3);
        await PublishAsync(a);
        await _rig.FinishedAsync(published);
        await Task.WhenAll(PublishAsync(a), first.DisposeAsync().AsTask(), cluster.StopAsync(c));
        await PublishAsync(a);
        await _rig.FinishedAsync(published, a, b);

        Assert.Equal(GroupRig.Numbers(0, published), _rig.Messages.Order());
        Assert.All(
            _rig.Messages.GroupBy(message => message[2..]), key => Assert.Equal(key.Order(), key));
        Assert.Equal(["a", "b", "c"], _rig.Handled.Select(h => h.Worker).Distinct().Order());
        await _rig.UntilAsync(a, status => status.Workers is [{ Name: "b", Buckets: 64 }]);

        Task PublishAsync(GossipNode node) => Task.WhenAll(
            GroupRig.Numbers((published += 200) - 200, 200).Select(text =>
                node.PublishAsync("news", text, new PublishOptions { PartitionKey = text[2..] })));
    }

    [Fact, Row("G59")]
    public async Task A_handler_of_batches_replaces_one_of_single_messages_without_a_repeat()
    {
        await using var cluster = new Cluster();
        var (a, b, _) = await StartThreeAsync(cluster);
        var old = await _rig.JoinAsync(a, "a");
        await b.Groups.JoinForBatchesAsync<string>("news", "invoicing", (batch, _) =>
        {
            batch.ToList().ForEach(message => _rig.Handled.Enqueue(("b", message.Value)));
            return Task.CompletedTask;
        }, GroupRig.Options with { WorkerName = "b" });
        await _rig.DividedAsync(a, 2);

        await PublishAsync(0);
        await _rig.FinishedAsync(500);
        await Task.WhenAll(PublishAsync(500), old.DisposeAsync().AsTask());
        await _rig.FinishedAsync(1000, a, b);

        Assert.Equal(GroupRig.Numbers(0, 1000), _rig.Messages.Order());
        Assert.All(
            _rig.Messages.GroupBy(message => message[2..]), key => Assert.Equal(key.Order(), key));
        Assert.Equal(["a", "b"], _rig.Handled.Select(h => h.Worker).Distinct().Order());

        Task PublishAsync(int first) => a.PublishBatchAsync("news", GroupRig.Numbers(first, 500)
            .Select(text => OutgoingMessage.Of(text) with { PartitionKey = text[2..] }));
    }

    [Fact]
    public async Task A_member_without_a_worker_keeps_the_progress_through_its_restart()
    {
        await using var cluster = new Cluster();
        var keeper = await cluster.StartAsync("keeper", null);
        var old = await cluster.StartAsync("old", null, keeper);
        await Cluster.CompareAsync(old, 1);
        await _rig.PublishAsync(keeper, GroupRig.Numbers(0, 50));
        await _rig.JoinAsync(old, "old");
        await _rig.FinishedAsync(50);
        await cluster.StopAsync(old);
        await cluster.StopAsync(keeper);

        keeper = await cluster.StartAsync("keeper", null);
        await _rig.PublishAsync(keeper, GroupRig.Numbers(50, 10));
        Assert.Equal(1, _rig.StatusOf(keeper)!.Lag);
        var fresh = await cluster.StartAsync("fresh", null, keeper);
        await Cluster.CompareAsync(fresh, 1);
        await _rig.JoinAsync(fresh, "fresh");
        await _rig.FinishedAsync(60, keeper, fresh);

        Assert.Equal(GroupRig.Numbers(0, 60), _rig.Messages.Order());
    }

    [Fact]
    public async Task One_of_two_machines_goes_on_alone_and_both_agree_when_the_other_returns()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await Cluster.CompareAsync(b, 1);
        await _rig.JoinAsync(a, "a");
        await _rig.JoinAsync(
            b, "b", GroupRig.Options with { WorkerTimeout = TimeSpan.FromSeconds(2) });
        await _rig.DividedAsync(a, 2);

        // Its actors end at once, so it cannot say that it leaves.
        b.System.Stop(b.Supervisor);
        await _rig.PublishAsync(a, GroupRig.Numbers(0, 100));
        await _rig.FinishedAsync(100, a);
        await cluster.KillAsync(b);
        b = await cluster.StartAsync("b", null, a);
        await Cluster.CompareAsync(b, 1);
        await _rig.JoinAsync(b, "b");
        await _rig.DividedAsync(b, 2);
        var before = _rig.Handled.Count;
        await _rig.PublishAsync(b, GroupRig.Numbers(100, 100));
        await Cluster.ConvergeAsync(200, a, b);
        await _rig.FinishedAsync(before + 100, a, b);

        Assert.Equal(GroupRig.Numbers(0, 200), _rig.Messages.Distinct().Order());
        Assert.Equal(GroupRig.Numbers(100, 100), _rig.Messages.Skip(before).Order());
    }

    [Fact]
    public async Task A_group_on_one_node_keeps_the_order_of_all_messages_through_a_takeover()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await Cluster.CompareAsync(b, 1);
        var options = GroupRig.Options with { RunOnOneNode = true };
        var workers = new Dictionary<string, ConsumerGroupWorker>
        {
            ["a"] = await _rig.JoinAsync(a, "a", options),
            ["b"] = await _rig.JoinAsync(b, "b", options),
        };
        await _rig.PublishAsync(a, GroupRig.Numbers(0, 300));
        await _rig.FinishedAsync(300);
        var active = _rig.Handled.Last().Worker;
        await Task.WhenAll(
            _rig.PublishAsync(a, GroupRig.Numbers(300, 300)),
            workers[active].DisposeAsync().AsTask());
        await _rig.PublishAsync(a, "0600");
        await _rig.FinishedAsync(601, a, b);

        Assert.Equal(GroupRig.Numbers(0, 601), _rig.Messages);
        Assert.NotEqual(active, _rig.Handled.Last().Worker);
    }

    [Fact]
    public async Task A_stranger_neither_takes_work_nor_reads_dead_letters()
    {
        await using var cluster = new Cluster(onDisk: false);
        var stranger = await cluster.StartAsync("stranger", null);
        var member = await cluster.StartAsync(
            "member", o => o with { Members = [Some.Author(1)] }, stranger);
        await Cluster.CompareAsync(member, 1);

        // On loopback the stranger takes the other for a member, and so sends it its statuses.
        var theirs = new GroupRig();
        var impatient = GroupRig.Options with { WorkerTimeout = TimeSpan.FromSeconds(0.2) };
        await theirs.JoinAsync(stranger, "stranger", impatient);
        await _rig.PublishAsync(member, GroupRig.Numbers(0, 20));
        await theirs.FinishedAsync(20, stranger);
        var refused = member.Status().Counters["refused.access-refused"];
        await GroupRig.UntilAsync(
            () => member.Status().Counters["refused.access-refused"] > refused, () => "no status");
        Assert.Empty(member.Groups.List());

        _rig.Before = (text, _) => text == "0007" ? throw new IOException() : Task.CompletedTask;
        await _rig.JoinAsync(member, "member", GroupRig.Options with { MaxAttempts = 1 });
        await _rig.FinishedAsync(19, member);
        await _rig.UntilAsync(member, status => status.DeadLetters == 1);
        await Cluster.CompareAsync(member, 1);

        var status = _rig.StatusOf(member)!;
        Assert.Equal("member", Assert.Single(status.Workers).Name);
        Assert.Contains("member-secret-file", Assert.Single(status.Problems));
        await stranger.JoinAsync(new(status.DeadLetterTopic), default);
        await Cluster.CompareAsync(stranger, 1);
        Assert.Empty(await stranger.ReadAsync(new(status.DeadLetterTopic), 0, 10, default));
    }

    [Fact]
    public async Task Invited_writers_share_the_work_and_dead_letters_reach_no_other_member()
    {
        await using var cluster = new Cluster(onDisk: false);
        var outsider = await cluster.StartAsync("outsider", null);
        var owner = await cluster.StartAsync(
            "owner", o => o with { Members = [outsider.Did] }, outsider);
        var writer = await cluster.StartAsync(
            "writer", o => o with { Members = [outsider.Did] }, owner);
        var topic = await owner.Policies.CreateAsync("orders", new(), default);
        await owner.Policies.InviteAsync(topic.Name, writer.Did, new(), default);
        await writer.JoinAsync(topic, default);
        await outsider.JoinAsync(topic, default);
        await Cluster.UntilAsync(
            async () => (await writer.TopicsAsync(default))
                .Any(t => t.Name == topic.Name && t.Policy?.MayWrite == true),
            () => "the policy has not arrived");
        var rig = new GroupRig(topic.Name.Value)
        {
            Before = (text, _) => text == "0007" ? throw new IOException() : Task.CompletedTask,
        };
        await rig.JoinAsync(owner, "owner", GroupRig.Options with { MaxAttempts = 1 });
        await rig.JoinAsync(writer, "writer", GroupRig.Options with { MaxAttempts = 1 });
        await rig.DividedAsync(owner, 2);
        await rig.DividedAsync(writer, 2);
        var deadLetters = new TopicName(rig.StatusOf(owner)!.DeadLetterTopic);
        await outsider.JoinAsync(deadLetters, default);
        await rig.PublishAsync(owner, GroupRig.Numbers(0, 50));
        await rig.FinishedAsync(49, owner, writer);
        await rig.UntilAsync(owner, status => status.DeadLetters == 1);
        await rig.UntilAsync(writer, status => status.DeadLetters == 1);
        await Cluster.CompareAsync(outsider, 1);

        Assert.Equal(49, rig.Handled.Count);
        Assert.Empty(await outsider.ReadAsync(deadLetters, 0, 10, default));
        Assert.Empty(outsider.Groups.List());
    }

    private static async Task<(GossipNode, GossipNode, GossipNode)> StartThreeAsync(Cluster cluster)
    {
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        var c = await cluster.StartAsync("c", null, a, b);
        foreach (var node in new[] { a, b, c })
        {
            await Cluster.CompareAsync(node, 2);
        }

        return (a, b, c);
    }
}
