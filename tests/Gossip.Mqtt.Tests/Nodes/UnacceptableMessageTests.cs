using System.Text;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A message that no repetition can make acceptable must not block its client.</summary>
[Row("G37")]
[Slow]
public sealed class UnacceptableMessageTests
{
    private static readonly MqttOptions Limited = Brokers.Defaults with
    {
        MaxPayloadBytes = 8192,
        Authenticate = (_, _) =>
            new(new MqttAccess("plant") { Publish = new() { Allow = ["#"], Deny = ["secret"] } }),
    };

    [Theory]
    [Row("G57")]
    [InlineData(1, 0, 9000)]
    [InlineData(2, 0, 3_000_000)]
    [InlineData(1, 60_000, 1)]
    public async Task One_that_is_too_large_is_not_acknowledged_and_the_next_one_is(
        int qos, int nameBytes, int payloadBytes)
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, Limited, logs: logs);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "#");
        var old = await brokers.ConnectAsync(0, "old-device", isVersion5: false);
        var modern = await brokers.ConnectAsync(0, "modern");
        var (name, text) = ("camera".PadRight(nameBytes, 'x'), new string('x', payloadBytes));

        await old.SendAsync(
            RawClient.Publish(name, text, qos: 0), RawClient.Publish(name, text, qos: qos, id: 2),
            RawClient.Publish("a", "1", id: 1));

        Assert.Equal(1, (await old.ExpectAsync<MqttPubAckPacket>()).PacketIdentifier);
        Assert.InRange(await modern.PublishAsync(name, text), 0x80, 0xFF);
        Assert.Equal(0, await modern.PublishAsync("a", "2"));
        await subscriber.ExpectTextsAsync("1", "2");
        Assert.Equal(3, brokers[0].Status().Refusals["packet-too-large"]);
        Assert.Matches("old-device.*Its message to 'camera", logs.With("packet-too-large")[0]);
    }

    [Theory]
    [InlineData("camera", 1025, 1, "name-invalid")]
    [InlineData("secret", 0, 1, "not-authorized")]
    public async Task It_is_acknowledged_and_logged_and_the_next_message_arrives(
        string name, int nameBytes, int payloadBytes, string reason)
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, Limited, logs: logs);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "#");
        var old = await brokers.ConnectAsync(0, "old-device", isVersion5: false);
        var modern = await brokers.ConnectAsync(0, "modern");
        var (fullName, text) = (name.PadRight(nameBytes, 'x'), new string('x', payloadBytes));

        await old.SendAsync(
            RawClient.Publish(fullName, text, qos: 0), RawClient.Publish(fullName, text, id: 1),
            RawClient.Publish(fullName, text, qos: 2, id: 2), RawClient.Publish("a", "1", id: 3));

        Assert.Equal(1, (await old.ExpectAsync<MqttPubAckPacket>()).PacketIdentifier);
        Assert.Equal(2, (await old.ExpectAsync<MqttPubRecPacket>()).PacketIdentifier);
        Assert.Equal(3, (await old.ExpectAsync<MqttPubAckPacket>()).PacketIdentifier);
        await old.SendAsync(new MqttPubRelPacket { PacketIdentifier = 2 });
        await old.ExpectAsync<MqttPubCompPacket>();
        Assert.InRange(await modern.PublishAsync(fullName, text), 0x80, 0xFF);
        Assert.Equal(0, await modern.PublishAsync("a", "2"));
        await subscriber.ExpectTextsAsync("1", "2");
        Assert.Equal(4, brokers[0].Status().Refusals[reason]);
        Assert.Matches($"old-device.*Its message to '{name}x*' is dropped", logs.With(reason)[0]);
    }

    [Theory]
    [InlineData("a/#")]
    [InlineData("büro")]
    public async Task One_that_breaks_the_protocol_is_acknowledged_before_the_close(string name)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.ConnectAsync(0, "device", isVersion5: false);
        byte[] body = [0, (byte)name.Length, .. Encoding.Latin1.GetBytes(name), 0, 2];

        await client.PublishAsync("a", "before");
        await client.SendBytesAsync([0x32, (byte)body.Length, .. body]);

        Assert.Equal(2, (await client.ExpectAsync<MqttPubAckPacket>()).PacketIdentifier);
        Assert.Null(await client.ReadAsync());
        Assert.Equal(1, brokers[0].Status().MessagesReceived);
    }

    [Theory]
    [InlineData(false, "38 03 0001 61")] // DUP with QoS 0
    [InlineData(false, "42 02 0009")] // a flag in PUBACK
    [InlineData(true, "30 06 0001 61 02 0B07")] // a subscription identifier
    public async Task A_mistake_that_Mosquitto_ignores_is_no_refusal(bool isVersion5, string hex)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.ConnectAsync(0, "device", isVersion5: isVersion5);

        await client.SendBytesAsync(Convert.FromHexString(string.Concat(hex.Split())));
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = "$share/g/b", NoLocal = isVersion5 }],
        });

        await client.ExpectAsync<MqttSubAckPacket>();
        Assert.Empty(brokers[0].Status().Refusals);
    }

    [Fact]
    public async Task A_slow_upload_counts_as_activity()
    {
        var clock = new ShiftedClock();
        await using var brokers = await Brokers.StartAsync(1);
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0, time: clock);
        var client = await brokers.ConnectAsync(0, "camera");
        await client.PublishAsync("a", "first");
        var control = brokers[0].Parts.Clients.Find(new("", "camera"))!.Control;
        clock.Skip(TimeSpan.FromHours(1));

        await client.SendBytesAsync([0x30, 0xFF, 0x7F, 0, 1]);

        await Brokers.UntilAsync(() => control.Silence < TimeSpan.FromHours(1));
    }

    [Fact]
    public async Task A_skipped_message_still_sets_its_topic_alias()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "new");
        var client = await brokers.ConnectAsync(0, "device");
        MqttPublishPacket[] packets =
        [
            RawClient.Publish("old", "first", qos: 0),
            RawClient.Publish("new", new('x', 1 << 20), qos: 0), RawClient.Publish("", "last"),
        ];
        Array.ForEach(packets, packet => packet.TopicAlias = 1);

        await client.SendAsync(packets);

        await subscriber.ExpectTextsAsync("last");
    }

    [Fact]
    public async Task Neither_a_large_subscribe_nor_a_will_with_a_long_name_locks_a_client_out()
    {
        await using var brokers = await Brokers.StartAsync(1, Limited);
        var client = await brokers.ConnectAsync(0, "home", connect =>
            (connect.WillFlag, connect.WillTopic) = (true, new('x', 1025)));
        var filters = Enumerable.Range(0, 500).Select(n => $"{n}".PadLeft(100, 'x'));

        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [.. filters.Select(filter => new MqttTopicFilter { Topic = filter })],
        });

        Assert.Equal(500, (await client.ExpectAsync<MqttSubAckPacket>()).ReasonCodes.Count);
        Assert.Equal(["name-invalid"], brokers[0].Status().Refusals.Keys);
    }

    [Fact]
    public async Task A_message_that_only_lacks_a_peer_is_not_acknowledged_with_a_dropped_one()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Limited with { Acks = MqttAcks.Always });
        var client = await brokers.ConnectAsync(0, "d", c => c.CleanSession = true, false);

        await client.SendAsync(
            RawClient.Publish("a", "waits"), RawClient.Publish("a/#", "invalid", id: 2));

        Assert.Null(await client.ReadAsync());
    }
}
