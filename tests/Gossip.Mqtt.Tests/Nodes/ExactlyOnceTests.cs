using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

public sealed class ExactlyOnceTests
{
    [Fact]
    public async Task A_publish_that_is_repeated_after_a_reconnect_is_stored_once()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");

        await BeginAsync(await brokers.ConnectAsync(0, "p"), "once");
        var again = await brokers.ConnectAsync(0, "p");
        await BeginAsync(again, "once");
        await BeginAsync(again, "other content");
        await ReleaseAsync(again);
        await BeginAsync(again, "other content");

        await subscriber.ExpectTextsAsync("once", "other content", "other content");
    }

    [Fact]
    public async Task An_id_that_was_released_across_a_partition_does_not_hide_a_new_message()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        var publisher = await brokers.ConnectAsync(0, "p");
        await BeginAsync(publisher, "tick");
        await publisher.DisconnectAsync();
        await brokers.PartitionAsync();

        await ReleaseAsync(await brokers.ConnectAsync(1, "p"));
        await BeginAsync(await brokers.ConnectAsync(0, "p"), "tick");
        await brokers.PublishAsync(0, "a", "end");

        await subscriber.ExpectTextsAsync("tick", "tick", "end");
    }

    [Fact]
    public async Task A_subscriber_that_returns_to_its_node_continues_each_exchange()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await LeaveTwoUnfinishedAsync(brokers);

        var resumed = await brokers.ConnectAsync(0, "s");

        await ExpectReleasesAsync(resumed, [.. Enumerable.Range(3, 30), 1]);
        var repeated = await resumed.ReceiveAsync();
        Assert.Equal("second", RawClient.TextOf(repeated));
        Assert.True(repeated is { Dup: true, PacketIdentifier: 2 });
        await brokers.PublishAsync(0, "a", "end");
        await resumed.ExpectTextsAsync("end");
    }

    [Fact]
    public async Task Another_node_releases_all_ids_before_it_sends_the_messages_again()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await LeaveTwoUnfinishedAsync(brokers);

        var resumed = await brokers.ConnectAsync(1, "s");

        await ExpectReleasesAsync(resumed, [.. Enumerable.Range(1, 32)]);
        await resumed.ExpectTextsAsync("first", "second");
    }

    [Fact]
    public async Task Ids_are_released_even_if_the_subscription_no_longer_has_QoS_2()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a", qos: 2);
        await subscriber.SubscribeAsync("a", qos: 1);
        await subscriber.DisconnectAsync();

        var resumed = await brokers.ConnectAsync(0, "s");

        await ExpectReleasesAsync(resumed, [.. Enumerable.Range(1, 32)]);
    }

    private static async Task LeaveTwoUnfinishedAsync(Brokers brokers)
    {
        var subscriber = await brokers.SubscriberAsync(0, "s", "a", qos: 2);
        await (await brokers.ConnectAsync(0, "p")).SendAsync(
            RawClient.Publish("a", "first", 2, id: 1), RawClient.Publish("a", "second", 2, id: 2));
        await subscriber.ExpectTextsAsync("first", "second");
        await subscriber.SendAsync(new MqttPubRecPacket { PacketIdentifier = 1 });
        await ExpectReleasesAsync(subscriber, [1]);
        await subscriber.DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
    }

    private static async Task ExpectReleasesAsync(RawClient client, int[] ids)
    {
        foreach (var id in ids)
        {
            Assert.Equal(id, (await client.ExpectAsync<MqttPubRelPacket>()).PacketIdentifier);
        }
    }

    private static async Task BeginAsync(RawClient client, string text)
    {
        await client.SendAsync(RawClient.Publish("a", text, qos: 2));
        await client.ExpectAsync<MqttPubRecPacket>();
    }

    private static async Task ReleaseAsync(RawClient client)
    {
        await client.SendAsync(new MqttPubRelPacket { PacketIdentifier = 1 });
        await client.ExpectAsync<MqttPubCompPacket>();
    }
}
