using System.Net.WebSockets;
using Gossip.Mqtt.Wire;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>Clients that publish without waiting for CONNACK.</summary>
[Row("G37")]
[Slow]
public sealed class EarlyMessageTests
{
    private static readonly MqttConnectPacket Connect =
        new() { ClientId = "script", CleanSession = true };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Every_message_of_overlapping_connections_arrives(int nodes)
    {
        await using var brokers = await Brokers.StartAsync(nodes);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "a");
        var texts = Enumerable.Range(0, 40).Select(n => $"{n}").ToList();

        foreach (var (index, text) in texts.Index())
        {
            using var script = await brokers.OpenAsync(index % nodes, isVersion5: false);
            await script.SendAsync(
                Connect, RawClient.Publish("a", text, qos: 0), new MqttDisconnectPacket());
        }

        while (texts.Count > 0)
        {
            Assert.True(texts.Remove(RawClient.TextOf(await subscriber.ReceiveAsync())));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_WebSocket_can_close_right_after_its_messages(bool sendsCloseFrame)
    {
        var options = Brokers.Defaults with { Listen = ["127.0.0.1:0", "ws://127.0.0.1:0"] };
        await using var brokers = await Brokers.StartAsync(1, options);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "a");
        byte[] packets =
            [0x10, 12, 0, 4, .. "MQTT"u8, 4, 2, 0, 0, 0, 0, 0x30, 4, 0, 1, .. "a1"u8, 0xE0, 0];

        for (var run = 0; run < 20; run++)
        {
            using var socket = new ClientWebSocket();
            socket.Options.AddSubProtocol("mqtt");
            await socket.ConnectAsync(brokers[0].Addresses[1], default);
            await socket.SendAsync(packets, WebSocketMessageType.Binary, true, default);
            if (sendsCloseFrame)
            {
                // After a stall, the listener may have closed first.
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default)
                    .ContinueWith(closing => closing.Exception, TaskScheduler.Default);
            }
        }

        await subscriber.ExpectTextsAsync(Enumerable.Repeat("1", 20));
    }

    [Fact]
    public async Task A_connection_that_is_taken_over_while_it_waits_keeps_its_allowed_messages()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "a");
        await brokers[1].DisposeAsync();
        await brokers.AnnounceMuteListenerAsync(1);
        await Brokers.UntilAsync(() => brokers[0].Parts.Roster.Serving is [0x2a]);
        var large = new string('x', 100_000);
        var first = await brokers.OpenAsync(0);
        await first.SendAsync(
            Connect, RawClient.Publish("a", "1", qos: 0), RawClient.Publish("a", "once", qos: 2),
            RawClient.Publish("$SYS/a", "forbidden", qos: 0), RawClient.Publish("a", large, id: 2));
        await Brokers.UntilAsync(() => brokers[0].Parts.Clients.Find(new("", "script")) != null);

        await (await brokers.OpenAsync(0)).SendAsync(Connect, RawClient.Publish("a", "3"));

        await subscriber.ExpectTextsAsync("1", large);
        await brokers.AnnounceMuteListenerAsync(1, isServing: false);
        await subscriber.ExpectTextsAsync("3");
        Assert.Equal(
            ["not-authorized", "session-taken-over"], brokers[0].Status().Refusals.Keys.Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_takeover_or_shutdown_keeps_the_messages_behind_a_stalled_write(bool stops)
    {
        await using var brokers =
            await Brokers.StartAsync(2, Brokers.Defaults with { Acks = MqttAcks.Always });
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "a");
        var script = await brokers.ConnectAsync(0, "script");
        var control = brokers[0].Parts.Clients.Find(new("", "script"))!.Control;
        brokers.Cluster.Partition(0);
        await script.SendAsync(RawClient.Publish("a", "waits for a peer"));
        await subscriber.ExpectTextsAsync("waits for a peer");
        await script.SendAsync(
            RawClient.Publish("a", "waits for that write", id: 2),
            new MqttUnsubscribePacket { PacketIdentifier = 9, TopicFilters = ["b"] },
            RawClient.Publish("a", "last", qos: 0));
        script.Dispose();
        await Brokers.UntilAsync(() => control.HasClientLeft);

        if (stops)
        {
            control.Close(Reason.ServerShuttingDown);
        }
        else
        {
            await (await brokers.OpenAsync(0)).SendAsync(Connect);
        }

        await subscriber.ExpectTextsAsync("waits for that write", "last");
        brokers.Cluster.Heal();
    }

    [Theory]
    [InlineData(true, false, "Its message to 'b' is dropped")]
    [InlineData(false, false, "may be lost")]
    [InlineData(false, true, "may be lost")]
    public async Task Messages_that_are_dropped_behind_a_stalled_write_are_logged(
        bool isTakenOver, bool isUnread, string expected)
    {
        using var log = new LoggedWarnings();
        var options = Brokers.Defaults with { Acks = MqttAcks.Always };
        await using var brokers = await Brokers.StartAsync(1, options, logs: log);
        var subscriber = await brokers.ConnectAsync(0, "s", c => c.SessionExpiryInterval = 0);
        await subscriber.SubscribeAsync("a", qos: 0);
        var script = await brokers.ConnectAsync(0, "script", c => c.SessionExpiryInterval = 0);
        var control = brokers[0].Parts.Clients.Find(new("", "script"))!.Control;
        await script.SendAsync(RawClient.Publish("a", "waits for a peer"));
        await subscriber.ExpectTextsAsync("waits for a peer");

        MqttPacket late = RawClient.Publish("b", "behind it", qos: 2, id: 2);
        var waiting = new MqttUnsubscribePacket { PacketIdentifier = 9, TopicFilters = ["c"] };
        await script.SendAsync(isUnread ? [waiting, late] : [late, waiting]);

        // The ping is answered once the listener has read up to the packet that waits.
        await script.SendAsync(MqttPingReqPacket.Instance);
        await script.ExpectAsync<MqttPingRespPacket>();
        script.Dispose();
        await Brokers.UntilAsync(() => control.HasClientLeft);
        if (isTakenOver)
        {
            control.TakeOver();
        }
        else
        {
            control.Close(Reason.AdministrativeAction);
        }

        await Brokers.UntilAsync(() => brokers[0].Parts.Clients.Find(new("", "script")) is null);
        Assert.Contains("script", Assert.Single(log.With(expected)));
    }

    [Fact]
    public async Task The_messages_of_a_refused_client_are_not_stored()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxConnections = 1 });
        var subscriber = await brokers.SubscriberAsync(0, "subscriber", "a");
        var script = await brokers.OpenAsync(0);

        await script.SendAsync(Connect, RawClient.Publish("a", "refused"));

        Assert.Equal(0x97, (int)(await script.ExpectAsync<MqttConnAckPacket>()).ReasonCode);
        await subscriber.SendAsync(RawClient.Publish("a", "next", qos: 0));
        await subscriber.ExpectTextsAsync("next");
    }
}
