using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A client uses both sides of a partition, and its records meet afterwards.</summary>
[Row("G36")]
[Slow]
public sealed class PartitionedSessionTests
{
    [Fact]
    public async Task Subscriptions_of_both_sides_work_and_get_the_messages_that_waited()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await (await brokers.SubscriberAsync(0, "s", "dropped")).DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(0, "s", "left")).DisconnectAsync();
        await brokers.PublishAsync(0, "left", "waited");
        var client = await brokers.SubscriberAsync(1, "s", "right");
        await client.SendAsync(
            new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = ["dropped"] });
        await client.ExpectAsync<MqttUnsubAckPacket>();

        await brokers.HealAsync();

        await client.ExpectDisconnectAsync(0x98);
        var resumed = await brokers.ConnectAsync(1, "s");
        await resumed.ExpectTextsAsync("waited");
        foreach (var name in new[] { "dropped", "left", "right" })
        {
            await brokers.PublishAsync(0, name, name);
        }

        await resumed.ExpectTextsAsync("left", "right");
    }

    [Fact]
    public async Task A_listener_that_only_dials_in_is_not_forgotten_in_a_partition()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (node, roster) = (brokers.Cluster[0].Node, brokers[0].Parts.Roster);
        await Brokers.UntilAsync(() => roster.RecentlyConnected is [_]);
        await brokers.PartitionAsync();
        await Brokers.UntilAsync(() => node.Peers().All(peer => peer.State != "connected"));

        await roster.CheckAsync(default);

        var records = await node.OpenLatestAsync("mqtt.clients");
        var announcement = await records.GetAsync($"node/{brokers.Cluster[1].Node.Did}");
        Assert.False(announcement!.Value.IsEmpty);
    }

    [Fact]
    public async Task A_record_is_salvaged_although_the_directory_lacks_its_winner()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var parts = brokers[0].Parts;
        await brokers[0].DisposeAsync();
        using var stop = new CancellationTokenSource();
        var following = parts.Directory.FollowLosersAsync(stop.Token);
        var empty = new SessionRecord(new("", "s"), 1, 100_000) { Expiry = TimeSpan.FromHours(1) };
        var loser = empty with { Subscriptions = [new("left", 1)] };
        var winner = empty with { Listener = 2, Connection = 200_000, Fork = new(0) };
        SessionRecord? salvaged = null;

        await Brokers.UntilAsync(async () =>
        {
            await parts.Records.SaveAsync([winner], default);
            await parts.Records.SaveAsync([loser], default);
            await parts.Salvaged.SaveAsync(default);
            salvaged = await parts.Records.FindSalvagedAsync(loser.Client, default);
            return salvaged is not null;
        });

        Assert.Equal("left", Assert.Single(salvaged!.Subscriptions).Filter);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
    }

    [Fact]
    public async Task A_clean_start_discards_a_record_that_is_still_being_salvaged()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var records = brokers[0].Parts.Records;
        var loser = new SessionRecord(new("", "s"), 1, 100_000)
        {
            Expiry = TimeSpan.FromHours(1),
            Fork = new(0),
        };
        await records.SaveAsync([loser with { Listener = 2, Connection = 200_000 }], default);
        await brokers.ConnectAsync(0, "s", connect => connect.CleanSession = true);

        await records.SaveSalvagedAsync([loser with { Subscriptions = [new("left", 1)] }], default);

        Assert.Null(await records.FindSalvagedAsync(loser.Client, default));
    }

    [Fact]
    public async Task A_subscription_survives_although_its_node_restarts_after_the_other()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PublishAsync(0, "right", "before the subscription");
        await brokers[1].DisposeAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(0, "s", "left")).DisconnectAsync();
        await brokers.PublishAsync(0, "left", "waited");
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(1);
        var client = await brokers.SubscriberAsync(1, "s", "right");

        await brokers.HealAsync();

        await client.ExpectDisconnectAsync(0x98);
        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("waited");
    }

    [Fact]
    public async Task A_filter_that_is_subscribed_again_gets_the_messages_that_waited()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        await brokers.PublishAsync(1, "a", "waited");
        var client = await brokers.SubscriberAsync(1, "s", "a");

        await brokers.HealAsync();

        await client.ExpectDisconnectAsync(0x98);
        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("waited");
    }

    [Fact]
    public async Task A_subscription_survives_although_the_records_meet_while_no_listener_runs()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await (await brokers.SubscriberAsync(0, "s", "left")).DisconnectAsync();
        await brokers.PublishAsync(0, "left", "waited");
        await (await brokers.SubscriberAsync(1, "s", "right")).DisconnectAsync();
        await brokers[0].DisposeAsync();
        await brokers[1].DisposeAsync();

        await brokers.HealAsync();
        await brokers.StartListenerAsync(1);
        await WaitForSalvageAsync(brokers);

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("waited");
    }

    [Fact]
    public async Task A_subscription_survives_although_its_listener_starts_during_the_partition()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[0].DisposeAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await Brokers.UntilAsync(() => brokers[1].Parts.Peers.MayLackListeners);
        await brokers.StartListenerAsync(0);
        await (await brokers.SubscriberAsync(0, "s", "left")).DisconnectAsync();
        await brokers.PublishAsync(0, "left", "waited");
        var client = await brokers.SubscriberAsync(1, "s", "right");

        await brokers.HealAsync();

        await client.ExpectDisconnectAsync(0x98);
        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("waited");
        await Brokers.UntilAsync(() => !brokers[1].Parts.Peers.MayLackListeners);
    }

    [Fact]
    public async Task A_value_that_the_other_side_repeats_is_followed_by_the_current_one()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        await brokers.PublishAsync(0, "a", "old", retain: true);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await brokers.PublishAsync(0, "a", "new", retain: true);
        await ReceiveAndLeaveAsync(0, "old", "new");
        await ReceiveAndLeaveAsync(1, "old");

        await brokers.HealAsync();
        await WaitForSalvageAsync(brokers);

        await ReceiveAndLeaveAsync(1, "new");

        async Task ReceiveAndLeaveAsync(int node, params string[] texts)
        {
            var client = await brokers.ConnectAsync(node, "s");
            await client.ExpectTextsAsync(texts);
            await client.DisconnectAsync();
        }
    }

    [Fact]
    public async Task When_two_records_meet_the_further_cursor_counts()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var first = await brokers.SubscriberAsync(0, "s", "a");
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await brokers.PublishAsync(0, "a", "seen");
        await first.ExpectTextsAsync("seen");
        await first.DisconnectAsync();
        await (await brokers.ConnectAsync(1, "s")).DisconnectAsync();

        await brokers.HealAsync();
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        await WaitForSalvageAsync(brokers);
        await brokers.PublishAsync(1, "a", "next");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("next");
        await Brokers.UntilAsync(async () => await records.ListAsync("salvaged/") is []);
    }

    /// <summary>Waits until node 1 has the last record of the connection that lost.</summary>
    private static async Task WaitForSalvageAsync(Brokers brokers)
    {
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        await Brokers.UntilAsync(async () =>
            await records.ListAsync("salvaged/") is [var salvaged]
            && SessionStore.SalvagedIn(salvaged)!.DisconnectedAt is not null);
    }
}
