using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A session loses nothing if it moves or leaves in the middle of a backlog.</summary>
[Slow]
public sealed class InterruptedDeliveryTests
{
    [Theory]
    [InlineData("new")]
    [InlineData("")]
    public async Task An_older_value_after_another_nodes_queue_is_corrected(string current)
    {
        await using var brokers = await Brokers.StartAsync(2);
        await AdoptQueueAsync(brokers, "old", current, retain: true);

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync(current, "old", current);
    }

    [Fact]
    public async Task An_older_value_that_the_client_has_had_does_not_follow_another_nodes_queue()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(1, "s", "#");
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await brokers.PublishAsync(1, "a", "old", retain: true);
        await subscriber.ExpectTextsAsync("old");
        await subscriber.DisconnectAsync();

        // The record reaches node 0 before the message that its cursor covers.
        await brokers[0].Parts.Records.SaveAsync([await FindRecordAsync(brokers, 1)], default);
        await brokers[1].DisposeAsync();
        await brokers.PublishAsync(0, "a", "new", retain: true);
        await WaitForCopiesAsync(brokers, 0, count: 1);
        await brokers[0].DisposeAsync();
        await brokers.HealAsync();
        await brokers.StartListenerAsync(1);
        await brokers.PublishAsync(1, "b", "end");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("new", "end");
    }

    [Fact]
    public async Task The_copies_of_another_nodes_queue_stay_acknowledged()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await AdoptQueueAsync(brokers, "b1", "a", retain: false);
        await brokers.PublishAsync(1, "a", "b2");
        await WaitForCopiesAsync(brokers, 1, count: 3);

        await ReceiveAndLeaveAsync(brokers, "a", "b1");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("b2");
    }

    [Fact]
    public async Task A_correction_is_still_owed_after_a_reconnect()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "#");
        await brokers.PartitionAsync();
        await brokers.PublishAsync(1, "a", "old", retain: true);
        await (await brokers.ConnectAsync(1, "p")).PublishAllAsync("b", ["1", "2", "3"]);
        await brokers.PublishAsync(0, "a", "new", retain: true);
        await subscriber.ExpectTextsAsync("new");
        await subscriber.DisconnectAsync();
        await brokers.HealAsync();

        await ReceiveAndLeaveAsync(brokers, "old");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("1", "2", "3", "new");
    }

    [Fact]
    public async Task Retained_messages_that_do_not_fit_into_the_exchanges_are_sent_again()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var texts = Enumerable.Range(100, 60).Select(n => $"{n}").ToList();
        var publisher = await brokers.ConnectAsync(0, "p");
        foreach (var text in texts)
        {
            await publisher.PublishAsync(text.PadRight(900, 'x'), text, retain: true);
        }

        await LeaveUnacknowledgedAsync(await brokers.SubscriberAsync(0, "s", "#"), texts.Count);

        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync(texts);
        Assert.Contains("quota-exceeded", brokers[0].Status().Refusals.Keys);
    }

    [Fact]
    public async Task Retained_messages_are_sent_again_if_a_connection_gives_up_the_exchanges()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers.PublishAsync(0, "a", "value", retain: true);
        await LeaveUnacknowledgedAsync(await brokers.SubscriberAsync(0, "s", "#"), 1);
        var record = await FindRecordAsync(brokers, 0);
        var gone = new StoredDelivery(new(1, false, null) { PacketId = 9 }, IsReceived: false);
        var exchanges = record.Exchanges! with { Outbound = record.Exchanges.Outbound.Add(gone) };
        await brokers[0].Parts.Records.SaveAsync(
            [record with { Exchanges = exchanges, Writes = record.Writes + 1 }], default);

        var repeated = await (await brokers.ConnectAsync(0, "s")).ReceiveAsync();

        Assert.Equal(("value", false), (RawClient.TextOf(repeated), repeated.Dup));
    }

    [Fact]
    public async Task A_deleted_retained_message_does_not_end_the_other_exchanges()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers.PublishAsync(0, "a", new('x', 20_000), retain: true);
        await brokers.PublishAsync(0, "b", "small", retain: true);
        await LeaveUnacknowledgedAsync(await brokers.SubscriberAsync(0, "s", "#"), 2);
        await brokers.PublishAsync(0, "a", "", retain: true);

        var resumed = await brokers.ConnectAsync(0, "s");

        await resumed.ExpectTextsAsync("");
        var other = await resumed.ReceiveAsync();
        Assert.Equal(("small", true), (RawClient.TextOf(other), other.Dup));
    }

    /// <summary>
    /// Lets node 0 store a queue with its own message as it stops. Node 1, whose order begins with
    /// the other message, then loads that queue.
    /// </summary>
    private static async Task AdoptQueueAsync(
        Brokers brokers, string atNode1, string atNode0, bool retain)
    {
        await (await brokers.SubscriberAsync(0, "s", "#")).DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await brokers.PublishAsync(1, "a", atNode1, retain);
        await brokers[1].DisposeAsync();
        await brokers.PublishAsync(0, "a", atNode0, retain);
        await WaitForCopiesAsync(brokers, 0, count: 1);
        await brokers[0].DisposeAsync();
        await brokers.HealAsync();
        await brokers.StartListenerAsync(1);
    }

    private static async Task<SessionRecord> FindRecordAsync(Brokers brokers, int node) =>
        (await brokers[node].Parts.Records.FindAsync(new("", "s"), default))!;

    private static Task WaitForCopiesAsync(Brokers brokers, int node, int count) =>
        Brokers.UntilAsync(async () =>
        {
            var record = await FindRecordAsync(brokers, node);
            var (start, _) = await brokers[node].Parts.Queues.FindStartAsync(record, default);
            return start.Shortcut?.RemoveCopies()?.Count == count;
        });

    private static async Task LeaveUnacknowledgedAsync(RawClient client, int count)
    {
        for (var received = 0; received < count; received++)
        {
            await client.ExpectAsync<MqttPublishPacket>();
        }

        await client.DisconnectAsync();
    }

    private static async Task ReceiveAndLeaveAsync(Brokers brokers, params string[] texts)
    {
        var client = await brokers.ConnectAsync(1, "s", connect => connect.ReceiveMaximum = 1);
        await client.ExpectTextsAsync(texts);
        await client.SendAsync(new MqttDisconnectPacket());
        while (await client.ReadAsync() is not null)
        {
        }
    }
}
