using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class ResumeTests
{
    [Fact]
    public async Task A_session_continues_at_the_other_node_without_repeats_and_without_qos_0()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.PublishAsync("a", "seen");
        await subscriber.ExpectTextsAsync("seen");
        await subscriber.DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        var watcher = await brokers.SubscriberAsync(1, "watcher", "a");
        await publisher.SendAsync(RawClient.Publish("a", "fleeting", qos: 0));
        await publisher.PublishAsync("a", "kept");
        await watcher.ExpectTextsAsync("fleeting", "kept");
        await brokers.Cluster.WaitForConvergenceAsync();

        var resumed = await brokers.ConnectAsync(1, "s");
        await publisher.PublishAsync("a", "live");

        Assert.True(resumed.ConnAck.IsSessionPresent);
        await resumed.ExpectTextsAsync("kept", "live");
    }

    [Fact]
    public async Task Unacknowledged_messages_arrive_after_the_node_has_crashed()
    {
        await using var brokers =
            await Brokers.StartAsync(2, Brokers.Defaults with { Acks = MqttAcks.Always });
        await brokers[1].DisposeAsync();
        await brokers.StartListenerAsync(1, Brokers.Defaults);
        await brokers.SubscriberAsync(0, "s", "a");
        var texts = Enumerable.Range(0, 1000).Select(n => $"{n}").ToList();
        await (await brokers.ConnectAsync(0, "p")).PublishAllAsync("a", texts);

        await brokers.CrashAsync(0);

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync(texts);
    }

    [Fact]
    public async Task The_progress_of_a_connected_client_is_saved_and_survives_a_crash()
    {
        // If the machine stalls, the other node waits this long for the crashed one.
        await using var brokers = await Brokers.StartAsync(
            2, Brokers.Defaults with { HandoverTimeout = TimeSpan.FromSeconds(2) });
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await brokers.PublishAsync(0, "a", "acknowledged");
        await subscriber.ExpectTextsAsync("acknowledged");

        // CONNECT and SUBSCRIBE have written the first two records.
        await Brokers.UntilAsync(async () => await records.GetAsync("client//s") is { } stored
            && SessionRecordFormat.TryDecode(stored.Value)!.Writes >= 2);
        await brokers.CrashAsync(0);
        await brokers.PublishAsync(1, "a", "next");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("next");
    }

    [Fact]
    public async Task A_cursor_is_exact_on_a_node_that_has_another_order()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await brokers.PartitionAsync();
        await brokers.PublishAsync(1, "a", "other side");
        await brokers.PublishAsync(0, "a", "seen");
        await subscriber.ExpectTextsAsync("seen");
        await subscriber.DisconnectAsync();
        await brokers.HealAsync();
        await brokers.PublishAsync(1, "a", "end");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("other side", "end");
    }

    [Fact]
    public async Task A_later_connection_takes_over_at_any_node_and_after_a_partition()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var first = await brokers.SubscriberAsync(0, "s", "a");
        var second = await brokers.ConnectAsync(0, "s");
        await first.ExpectDisconnectAsync(0x8E);
        await brokers.Cluster.WaitForConvergenceAsync();
        var third = await brokers.ConnectAsync(1, "s");
        await second.ExpectDisconnectAsync(0x8E);

        await brokers.PartitionAsync();
        var fourth = await brokers.ConnectAsync(0, "s");
        await third.SubscribeAsync("written/last");
        await brokers.HealAsync();

        await third.ExpectDisconnectAsync(0x8E);
        await fourth.ExpectDisconnectAsync(0x98);
        var fifth = await brokers.ConnectAsync(0, "s");
        await brokers.PublishAsync(1, "a", "still subscribed");
        await brokers.PublishAsync(1, "written/last", "also subscribed");
        await fifth.ExpectTextsAsync("still subscribed", "also subscribed");
    }

    [Fact]
    public async Task A_clean_start_and_an_unsubscribe_both_last()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers.SubscriberAsync(0, "s", "a");
        var clean = await brokers.ConnectAsync(0, "s", connect => connect.CleanSession = true);
        await clean.SubscribeAsync("b");
        await clean.SubscribeAsync("c");
        await clean.SendAsync(
            new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = ["b"] });
        await clean.ExpectAsync<MqttUnsubAckPacket>();
        await clean.DisconnectAsync();
        foreach (var name in new[] { "a", "b", "c" })
        {
            await brokers.PublishAsync(0, name, name);
        }

        Assert.False(clean.ConnAck.IsSessionPresent);
        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("c");
    }

    [Fact]
    public async Task A_restarted_node_knows_the_sessions_that_began_while_it_was_away()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.CrashAsync(1);
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        await brokers.PublishAsync(0, "a", "missed");

        await brokers.Cluster[1].StartAsync();
        var starting = brokers.StartListenerAsync(
            1, Brokers.Defaults with { StartTimeout = Brokers.Patience });
        brokers.Cluster.Heal();
        await starting;

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("missed");
    }

    [Fact]
    public async Task A_session_that_retention_has_overtaken_is_counted_and_continues()
    {
        var quick = TimeSpan.FromMilliseconds(100);
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { KeepBytes = 1, MaxQueueBytes = 1024 },
            new GossipRetentionOptions { Grace = quick, SweepInterval = quick });
        var node = brokers.Cluster[0].Node;
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        await brokers.PublishAsync(0, "a", "too large to copy".PadRight(1024));
        await brokers.PublishAsync(0, "b", "other");
        await (await node.OpenLatestAsync("mqtt")).SnapshotAsync();
        await Brokers.UntilAsync(
            async () => (await node.ReadAsync(new("mqtt"), 0, 1))[0].Missed is not null);

        var resumed = await brokers.ConnectAsync(0, "s");
        await brokers.PublishAsync(0, "a", "next");

        await resumed.ExpectTextsAsync("next");
        Assert.Equal(1, brokers[0].Status().SessionsOvertaken);
    }
}
