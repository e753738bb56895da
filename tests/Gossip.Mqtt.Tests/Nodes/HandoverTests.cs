using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A client returns at once, at its own node or at the other.</summary>
[Row("G36")]
[Slow]
public sealed class HandoverTests
{
    private const int Rounds = 20;

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task The_last_packets_of_a_connection_count(int nodes, bool resets)
    {
        await using var brokers = await Brokers.StartAsync(nodes);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "a");
        var texts = Enumerable.Range(0, Rounds).Select(round => $"{round}").ToList();

        foreach (var (round, text) in texts.Index())
        {
            var client = await brokers.ConnectAsync(round % nodes, "device", AddWill);
            await client.SendAsync(RawClient.Publish("a", text, 0), new MqttDisconnectPacket());
            (resets ? (Action)client.Reset : client.Dispose)();
        }

        await watcher.ExpectTextsAsync(texts);
        Assert.Equal(0, brokers[0].Status().WillsPublished);
    }

    [Fact]
    public async Task A_client_may_send_everything_without_waiting_for_its_connack()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var watcher = await brokers.SubscriberAsync(1, "watcher", "a");
        using var client = await brokers.OpenAsync(0);

        await client.SendAsync(
            new MqttConnectPacket { ClientId = "c", CleanSession = true },
            RawClient.Publish("a", "hasty", 0), new MqttDisconnectPacket());
        client.Dispose();

        await watcher.ExpectTextsAsync("hasty");
    }

    [Fact]
    public async Task A_subscriber_that_alternates_between_the_nodes_gets_each_message_once()
    {
        await using var brokers = await Brokers.StartAsync(2);
        (await brokers.SubscriberAsync(1, "s", "a")).Dispose();
        for (var round = 0; round < Rounds; round++)
        {
            await brokers.PublishAsync(round / 2 % 2, "a", $"{round}");
            using var client = await brokers.ConnectAsync(round % 2, "s");

            await client.ExpectTextsAsync($"{round}");
        }

        Assert.Equal(0, brokers[0].Status().IncompleteHandovers);
    }

    [Fact]
    public async Task A_session_that_was_discarded_at_one_node_is_gone_at_the_other()
    {
        await using var brokers =
            await Brokers.StartAsync(2, Brokers.Defaults with { Acks = MqttAcks.Local });
        for (var round = 0; round < Rounds; round++)
        {
            (await brokers.ConnectAsync(0, "c", StartClean)).Dispose();

            using var persistent = await brokers.ConnectAsync(1, "c");

            Assert.False(persistent.ConnAck.IsSessionPresent);
        }

        static void StartClean(MqttConnectPacket connect) =>
            (connect.CleanSession, connect.SessionExpiryInterval) = (true, 0);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task A_will_precedes_the_next_birth_whatever_the_clocks_say(int minutesAhead)
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[0].DisposeAsync();
        var clock = new ShiftedClock { Shift = TimeSpan.FromMinutes(minutesAhead) };
        await brokers.StartListenerAsync(0, time: clock);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "a");

        for (var round = 0; round < Rounds; round++)
        {
            var client = await brokers.ConnectAsync(round % 2, "device", AddWill);
            await client.PublishAsync("a", "birth");

            // Half of the connections are still open when the next one begins.
            if (round % 4 < 2)
            {
                client.Dispose();
            }
        }

        await watcher.ExpectTextsAsync(Enumerable.Range(0, (2 * Rounds) - 1)
            .Select(step => step % 2 == 0 ? "birth" : "will"));
    }

    [Fact]
    public async Task A_client_is_accepted_although_a_listener_does_not_answer()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[1].DisposeAsync();
        await brokers.AnnounceMuteListenerAsync(1);
        await brokers[0].DisposeAsync();
        var brief = Brokers.Defaults with { HandoverTimeout = TimeSpan.FromMilliseconds(100) };
        await brokers.StartListenerAsync(0, brief);

        await brokers.SubscriberAsync(0, "s", "a");

        Assert.Equal(1, brokers[0].Status().IncompleteHandovers);
    }

    [Fact]
    public async Task Pings_are_answered_while_a_subscription_waits_for_a_peer()
    {
        await using var brokers =
            await Brokers.StartAsync(2, Brokers.Defaults with { Acks = MqttAcks.Always });
        var client = await brokers.ConnectAsync(0, "c");
        await brokers.PartitionAsync();
        var subscribe = new MqttSubscribePacket { TopicFilters = [new() { Topic = "a" }] };
        subscribe.PacketIdentifier = 1;

        await client.SendAsync(
            subscribe, MqttPingReqPacket.Instance, RawClient.Publish("a", "behind", 0));
        await client.ExpectAsync<MqttPingRespPacket>();
        await client.SendAsync(MqttPingReqPacket.Instance);
        await client.ExpectAsync<MqttPingRespPacket>();
        await brokers.HealAsync();

        await client.ExpectAsync<MqttSubAckPacket>();
        await client.ExpectTextsAsync("behind");
    }

    [Fact]
    public async Task Subscriptions_that_follow_each_other_are_answered_in_order_and_stored()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var client = await brokers.ConnectAsync(0, "home");
        var ids = Enumerable.Range(1, 2000).ToList();

        await client.SendAsync(ids.Select(id => new MqttSubscribePacket
        {
            PacketIdentifier = (ushort)id,
            TopicFilters = [new() { Topic = $"homeassistant/sensor/device-{id}/state" }],
        }));

        foreach (var id in ids)
        {
            var answer = await client.ExpectAsync<MqttSubAckPacket>();
            Assert.Equal((id, 0), (answer.PacketIdentifier, (int)answer.ReasonCodes.Single()));
        }

        var moved = await brokers.ConnectAsync(1, "home");
        await brokers.PublishAsync(0, "homeassistant/sensor/device-2000/state", "on");
        await moved.ExpectTextsAsync("on");
    }

    private static void AddWill(MqttConnectPacket connect) =>
        (connect.WillFlag, connect.WillTopic, connect.WillMessage) = (true, "a", [.. "will"u8]);
}
