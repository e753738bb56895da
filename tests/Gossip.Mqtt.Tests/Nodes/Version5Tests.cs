using Gossip.Tests;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

/// <summary>The options that only clients of version 5 have.</summary>
[Slow]
public sealed class Version5Tests
{
    [Fact]
    public async Task A_topic_alias_stands_for_the_name_that_it_was_last_given()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var subscriber = await brokers.SubscriberAsync(0, "s", "#");
        var publisher = await brokers.ConnectAsync(0, "p");

        foreach (var (sent, meant) in new[] { ("a", "a"), ("", "a"), ("b", "b"), ("", "b") })
        {
            var packet = RawClient.Publish(sent, "text", qos: 0);
            packet.TopicAlias = 1;
            await publisher.SendAsync(packet);
            Assert.Equal(meant, (await subscriber.ReceiveAsync()).Topic);
        }
    }

    [Theory]
    [InlineData(MqttRetainHandling.SendAtSubscribe, true, true)]
    [InlineData(MqttRetainHandling.SendAtSubscribeIfNewSubscriptionOnly, true, false)]
    [InlineData(MqttRetainHandling.DoNotSendOnSubscribe, false, false)]
    public async Task Retain_handling_decides_which_subscriptions_get_the_retained_value(
        MqttRetainHandling handling, bool whenNew, bool whenRepeated)
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers.PublishAsync(0, "a", "retained", retain: true);
        var client = await brokers.ConnectAsync(0, "s");

        foreach (var isSent in new[] { whenNew, whenRepeated })
        {
            await SubscribeAsync(client, new() { Topic = "a", RetainHandling = handling });
            await brokers.PublishAsync(0, "a", "live");
            await client.ExpectTextsAsync(isSent ? ["retained", "live"] : ["live"]);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_live_message_keeps_its_retain_flag_only_on_request(bool asPublished)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.ConnectAsync(0, "s");
        await SubscribeAsync(client, new()
        {
            Topic = "a",
            RetainAsPublished = asPublished,
            RetainHandling = MqttRetainHandling.DoNotSendOnSubscribe,
        });

        await brokers.PublishAsync(0, "a", "live", retain: true);

        Assert.Equal(asPublished, (await client.ReceiveAsync()).Retain);
    }

    [Fact]
    public async Task A_disconnect_can_end_a_persistent_session()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.SubscriberAsync(0, "s", "a");

        // The library would leave out a session expiry of zero.
        await client.SendBytesAsync(Convert.FromHexString("E00700051100000000"));
        Assert.Null(await client.ReadAsync());

        Assert.False((await brokers.ConnectAsync(0, "s")).ConnAck.IsSessionPresent);
    }

    private static async Task SubscribeAsync(RawClient client, MqttTopicFilter filter)
    {
        await client.SendAsync(
            new MqttSubscribePacket { PacketIdentifier = 1, TopicFilters = [filter] });
        await client.ExpectAsync<MqttSubAckPacket>();
    }
}
