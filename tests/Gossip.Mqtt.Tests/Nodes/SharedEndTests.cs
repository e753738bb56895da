using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Upkeep;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A shared subscription ends with its last session, and leaves nothing behind.</summary>
[Slow]
public sealed class SharedEndTests
{
    private const string Filter = "$share/g/x";

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task A_later_subscriber_gets_nothing_from_the_time_between(
        int nodes, bool isPeerDown)
    {
        await using var brokers = await Brokers.StartAsync(nodes);
        var first = await brokers.SubscriberAsync(nodes - 1, "first", Filter);
        await EndAsync(brokers, first);
        if (isPeerDown)
        {
            await brokers.CrashAsync(1);
        }

        await (await brokers.ConnectAsync(0, "p")).PublishAllAsync("x", ["1", "2", "3"]);
        var later = await brokers.SubscriberAsync(0, "later", Filter);

        await brokers.PublishAsync(0, "x", "new");
        await later.ExpectTextsAsync("new");
        await brokers.Cluster[0].Node.Groups
            .WaitUntilIdleAsync("mqtt", SharedSubscriptions.GroupOf(Filter))
            .WaitAsync(Brokers.Patience);
        Assert.Equal(1, brokers[0].Status().MessagesSent);
        Assert.Empty(await ListDeadLetterTopicsAsync(brokers));
    }

    [Fact]
    public async Task A_new_member_gets_what_waits_for_a_sleeping_one()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await (await brokers.SubscriberAsync(0, "sleeper", Filter)).DisconnectAsync();
        await brokers.PublishAsync(0, "x", "waiting");

        var other = await brokers.SubscriberAsync(0, "other", Filter);

        await other.ExpectTextsAsync("waiting");
    }

    [Fact]
    public async Task A_member_beyond_a_partition_gets_the_messages_that_were_skipped()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await EndAsync(brokers, await brokers.SubscriberAsync(0, "first", Filter));
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(1, "unknown", Filter)).DisconnectAsync();
        await brokers.PublishAsync(0, "x", "skipped");

        // With the second restart, this side's progress wins over that of the other side.
        for (var i = 0; i < 2; i++)
        {
            await UnsubscribeAsync(await brokers.SubscriberAsync(0, $"later{i}", Filter));
            await brokers.PublishAsync(0, "other", "unwanted");
        }

        await brokers.HealAsync();

        await (await brokers.ConnectAsync(1, "unknown")).ExpectTextsAsync("skipped");
    }

    [Fact]
    public async Task A_take_back_that_another_reset_replaces_is_repeated()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (node, group) = (brokers.Cluster[0].Node, SharedSubscriptions.GroupOf(Filter));
        await EndAsync(brokers, await brokers.SubscriberAsync(0, "first", Filter));
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(1, "unknown", Filter)).DisconnectAsync();
        await brokers.PublishAsync(0, "x", "skipped");
        await UnsubscribeAsync(await brokers.SubscriberAsync(0, "later", Filter));
        await brokers.HealAsync();
        await Brokers.UntilAsync(
            async () => await ListGapsAsync(brokers) is [{ Reset.Length: > 0 }]);

        // This stands for the reset of a node that is still unreachable at the take-back.
        await node.Groups.ResetAsync("mqtt", group, StartAt.Now);

        await (await brokers.ConnectAsync(0, "unknown")).ExpectTextsAsync("skipped");
    }

    [Fact]
    public async Task A_partition_between_two_checks_postpones_the_deletion_of_gaps()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var parts = brokers[1].Parts;
        var peers = new PeerWatch(parts.Context, parts.Steps);
        await Brokers.UntilAsync(peers.MayDeleteUnused);

        await brokers.PartitionAsync();
        await brokers.HealAsync();
        await Brokers.UntilAsync(parts.Steps.AreAllowedByClock);

        Assert.False(peers.MayDeleteUnused());
    }

    [Fact]
    public async Task Each_skip_has_its_own_range_and_the_oldest_ranges_are_merged()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PublishAsync(0, "x", "early");
        List<string> cursors = [await FindEndAsync(brokers)];
        await EndAsync(brokers, await brokers.SubscriberAsync(0, "first", Filter));

        // While a peer is unreachable, the unused group is not deleted.
        await brokers.PartitionAsync();
        for (var i = 0; i < 5; i++)
        {
            await brokers.PublishAsync(0, "x", "skipped");
            cursors.Add(await FindEndAsync(brokers));
            await UnsubscribeAsync(await brokers.SubscriberAsync(0, $"member{i}", Filter));
        }

        (int, int)[] expected = [(0, 2), (2, 3), (3, 4), (4, 5)];
        var gaps = await ListGapsAsync(brokers);
        Assert.Equal(
            expected, gaps.Select(g => (cursors.IndexOf(g.From), cursors.IndexOf(g.To))).Order());
    }

    [Fact]
    public async Task A_member_begins_when_it_has_joined_the_group()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var node = brokers.Cluster[0].Node;
        var client = await brokers.ConnectAsync(0, "slow");
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = Filter }],
        });
        await Brokers.UntilAsync(() => node.Groups.List().Count == 1);

        await node.PublishAsync("mqtt", "early");
        var wasJoining = !node.Groups.List()[0].Workers.Any(SharedGroup.HasJoined);

        await client.ExpectAsync<MqttSubAckPacket>();
        var stored = await (await node.OpenLatestAsync("mqtt.clients")).GetAsync("client//slow");
        var start = SessionRecordFormat.TryDecode(stored!.Value)!.Subscriptions[0].GroupStart;

        // On a slow machine, the message can come after the join, and then shows nothing.
        Assert.True(!wasJoining || start == await FindEndAsync(brokers));
    }

    [Fact]
    public async Task The_groups_of_one_packet_do_not_wait_for_each_other()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.ConnectAsync(0, "many");
        var groups = brokers.Cluster[0].Node.Groups;

        // A node has one worker in a group, so the listener never joins the first one.
        await using var obstacle = await groups.JoinAsync(
            "mqtt", SharedSubscriptions.GroupOf("$share/g/0"), new() { JoinTimeout = default });
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [.. Enumerable.Range(0, 20)
                .Select(n => new MqttTopicFilter { Topic = $"$share/g/{n}" })],
        });

        await Brokers.UntilAsync(() => groups.List().Count == 20);
    }

    private static async Task<string> FindEndAsync(Brokers brokers) =>
        await (await brokers.Cluster[0].Node.ResolveStartAsync("mqtt", StartAt.Now))
            .GetCursorAsync();

    private static async Task<SharedGap[]> ListGapsAsync(Brokers brokers)
    {
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var gaps = await values.ListAsync(SharedGap.KeyPrefix);
        return [.. gaps.Select(value => SharedGap.TryDecode(value.Value)!)];
    }

    private static async Task UnsubscribeAsync(RawClient member)
    {
        await member.SendAsync(
            new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = [Filter] });
        await member.ExpectAsync<MqttUnsubAckPacket>();
    }

    /// <summary>Unsubscribes the last member, and waits until the other nodes know that.</summary>
    private static async Task EndAsync(Brokers brokers, RawClient member)
    {
        var nodes = brokers.Cluster.Nodes.Select(node => node.Node).ToList();
        await Brokers.UntilAsync(() => nodes.All(node => node.Groups.List().Count == 1));
        await UnsubscribeAsync(member);
        if (nodes.Count > 1)
        {
            await Brokers.UntilAsync(
                () => nodes.All(node => node.Groups.List().All(g => g.Workers.Count == 0)));
            await brokers.Cluster.WaitForConvergenceAsync();
        }
    }

    private static async Task<IEnumerable<string>> ListDeadLetterTopicsAsync(Brokers brokers) =>
        (await brokers.Cluster[0].Node.TopicsAsync()).Select(topic => topic.Name.Value)
            .Where(name => name.StartsWith("dead-letters/", StringComparison.Ordinal)).Order();
}
