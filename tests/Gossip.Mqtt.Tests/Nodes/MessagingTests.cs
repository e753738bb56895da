using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Tests;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class MessagingTests
{
    [Fact]
    [Quick]
    public async Task A_message_reaches_both_versions_at_the_other_node_with_its_properties()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var modern = await brokers.SubscriberAsync(1, "5", "a/+");
        var old = await brokers.ConnectAsync(1, "3", isVersion5: false);
        await old.SubscribeAsync("#", 0);
        var sent = RawClient.Publish("a/" + new string('ü', 400), "hello");
        sent.ContentType = "text/x";
        sent.ResponseTopic = "reply";
        sent.CorrelationData = [0, 255];
        sent.MessageExpiryInterval = 1000;
        sent.UserProperties = [Property("subject", "\"2"u8), Property("subject", "1"u8)];

        await (await brokers.ConnectAsync(0, "p")).SendAsync(sent);

        await old.ExpectTextsAsync("hello");
        var got = await modern.ReceiveAsync();
        Assert.Equal(sent.Topic, got.Topic);
        Assert.Equal(("text/x", "reply"), (got.ContentType, got.ResponseTopic));
        Assert.Equal(sent.CorrelationData, got.CorrelationData);
        Assert.Equal(sent.UserProperties, got.UserProperties);
        Assert.InRange(got.MessageExpiryInterval, 900u, 1000u);

        static MqttUserProperty Property(string name, ReadOnlySpan<byte> value) =>
            new(name, value.ToArray().AsMemory());
    }

    [Fact]
    [Quick]
    public async Task A_consumer_group_handles_a_device_message_and_the_device_gets_the_answer()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var application = brokers.Cluster[1];
        var handled = Channel.CreateUnbounded<Message<string>>();
        await application.JoinGroupAsync<string>(
            "mqtt", "readings",
            (message, stop) => handled.Writer.WriteAsync(message, stop).AsTask(),
            new() { Filter = new() { Subject = "sensors.*" } });
        var device = await brokers.SubscriberAsync(0, "d7", "commands/#", qos: 2);

        await device.PublishAsync("sensors/Hall 2", "21.5");
        var reading = await handled.Reader.ReadAsync().AsTask().WaitAsync(Brokers.Patience);
        await application.PublishAsync("mqtt", "no name", new() { Subject = "commands.+" });
        await application.PublishAsync("mqtt", "heat", new() { Subject = "commands.d7" });

        Assert.Equal(("sensors.Hall%202", "21.5"), (reading.Subject, reading.Value));
        Assert.Equal("d7", reading.Headers["mqtt-client"]);
        var command = await device.ReceiveAsync();
        Assert.Equal(("commands/d7", "heat"), (command.Topic, RawClient.TextOf(command)));
        Assert.Equal(MqttQualityOfServiceLevel.AtLeastOnce, command.QualityOfServiceLevel);
    }

    [Fact]
    public async Task Available_counts_answers_without_a_copy_and_always_waits_for_one()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[1].DisposeAsync();
        await brokers.StartListenerAsync(1, Brokers.Defaults with { Acks = MqttAcks.Always });
        var careful = await brokers.ConnectAsync(1, "careful");
        var watcher = await brokers.SubscriberAsync(1, "watcher", "b");
        await brokers.PartitionAsync();

        await brokers.PublishAsync(0, "a", "alone");
        Assert.Equal(1, brokers[0].Status().AnswersWithoutCopy);

        await careful.SendAsync(RawClient.Publish("b", "stored"));
        await watcher.ExpectTextsAsync("stored");
        await careful.SendAsync(MqttPingReqPacket.Instance);
        await careful.ExpectAsync<MqttPingRespPacket>();
        Assert.Single(brokers[1].Status().Problems);
        await brokers.HealAsync();
        await careful.ExpectAsync<MqttPubAckPacket>();
    }

    [Fact]
    public async Task A_new_subscription_gets_all_retained_values_except_deleted_ones()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var names = Enumerable.Range(1000, 600).Select(n => $"r/{n}").ToList();
        var packets = names.ConvertAll(name => RawClient.Publish(name, name, qos: 0));
        packets.ForEach(packet => packet.Retain = true);
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(packets);
        await publisher.PublishAsync(names[0], "", retain: true);
        await publisher.PublishAsync("r", "parent", retain: true);
        await brokers.Cluster.WaitForConvergenceAsync();

        var subscriber = await brokers.SubscriberAsync(1, "s", "r/#");
        await publisher.PublishAsync("r", "live", retain: true);

        Assert.True((await subscriber.ReceiveAsync()).Retain);
        await subscriber.ExpectTextsAsync(names[1..]);
        Assert.False((await subscriber.ReceiveAsync()).Retain);
    }

    [Fact]
    public async Task A_late_retained_message_is_followed_by_the_current_value()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var present = await brokers.SubscriberAsync(1, "present", "s");
        await (await brokers.SubscriberAsync(1, "absent", "s")).DisconnectAsync();
        await brokers.PublishAsync(1, "s", "first", retain: true);
        await brokers.PartitionAsync();
        await brokers.PublishAsync(0, "s", "old", retain: true);
        await brokers.PublishAsync(1, "s", "new", retain: true);

        await brokers.HealAsync();
        await brokers.PublishAsync(1, "s", "end");

        string[] expected = ["first", "new", "old", "new", "end"];
        await present.ExpectTextsAsync(expected);
        await (await brokers.ConnectAsync(1, "absent")).ExpectTextsAsync(expected);
    }
}
