using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class CurrentValueTests
{
    [Fact]
    public async Task Retained_messages_follow_the_backlog_when_a_session_subscribes_again()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        foreach (var text in new[] { "0", "1", "2" })
        {
            await brokers.PublishAsync(0, "a", text, retain: true);
        }

        // The first message fills the window, so the others still wait at the SUBSCRIBE.
        var resumed = await brokers.ConnectAsync(0, "s", connect => connect.ReceiveMaximum = 1);
        var first = await resumed.ExpectAsync<MqttPublishPacket>();
        await resumed.SubscribeAsync("a");
        await brokers.PublishAsync(0, "a", "3", retain: true);
        await resumed.SendAsync(new MqttPubAckPacket { PacketIdentifier = first.PacketIdentifier });

        await resumed.ExpectTextsAsync("1", "2", "2", "3");
    }

    [Theory]
    [InlineData("online", 0)]
    [InlineData("online", 4)]
    [InlineData("", 0)]
    public async Task A_backlog_ends_with_the_current_value_even_if_that_has_qos_0(
        string current, int queueRounds)
    {
        await using var brokers = await Brokers.StartAsync(1);
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        var watcher = await brokers.SubscriberAsync(0, "watcher", "#");
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.PublishAsync("a", "older", retain: true);
        await publisher.PublishAsync("a", "offline", retain: true);
        await publisher.SendAsync(Retained(current, qos: 0));
        await publisher.PublishAsync("b", "end");
        await watcher.ExpectTextsAsync("older", "offline", current, "end");
        await Task.Delay(OfflineQueues.Interval * queueRounds, TimeProvider.System);

        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("older", "offline", current);
    }

    [Theory]
    [InlineData("closed", 0)]
    [InlineData("closed", 4)]
    [InlineData("", 0)]
    public async Task A_session_that_moves_gets_the_current_value_after_an_older_one(
        string current, int queueRounds)
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "#");
        await brokers.PartitionAsync();
        await brokers.PublishAsync(1, "a", "open", retain: true);
        await brokers.PublishAsync(0, "a", current, retain: true);
        await brokers.PublishAsync(0, "b", "not repeated", retain: true);
        await subscriber.ExpectTextsAsync(current, "not repeated");
        await subscriber.DisconnectAsync();
        await brokers.HealAsync();
        await brokers.PublishAsync(1, "b", "end");
        await Task.Delay(OfflineQueues.Interval * queueRounds, TimeProvider.System);

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("open", current, "end");
    }

    [Fact]
    public async Task Concurrent_qos_2_values_arrive_once_and_end_with_the_current_one()
    {
        const int Count = 100;
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a", qos: 2);
        await Task.WhenAll(PublishAllAsync(0), PublishAllAsync(1));
        await brokers.Cluster.WaitForConvergenceAsync();
        var reader = await brokers.SubscriberAsync(0, "reader", "a");
        var current = RawClient.TextOf(await reader.ReceiveAsync());

        var received = new HashSet<string>();
        for (var last = ""; received.Count < 2 * Count || last != current;)
        {
            var message = await ReceiveExactlyOnceAsync(subscriber);
            last = RawClient.TextOf(message);
            Assert.True(message.Retain || received.Add(last), last);
        }

        async Task PublishAllAsync(int node)
        {
            var publisher = await brokers.ConnectAsync(node, $"p{node}");
            for (var id = 1; id <= Count; id++)
            {
                await publisher.SendAsync(Retained($"{node}/{id}", qos: 2, id));
                await publisher.ExpectAsync<MqttPubRecPacket>();
            }
        }
    }

    [Fact]
    public async Task A_late_qos_2_value_is_followed_by_the_current_one_with_the_retain_flag()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(1, "s", "a", qos: 2);
        await brokers.PartitionAsync();
        foreach (var (node, text) in new[] { (0, "old"), (1, "new") })
        {
            var publisher = await brokers.ConnectAsync(node, text);
            await publisher.SendAsync(Retained(text, qos: 2));
            await publisher.ExpectAsync<MqttPubRecPacket>();
        }

        await brokers.HealAsync();

        foreach (var expected in new[] { ("new", false), ("old", false), ("new", true) })
        {
            var message = await ReceiveExactlyOnceAsync(subscriber);
            Assert.Equal(expected, (RawClient.TextOf(message), message.Retain));
        }
    }

    [Fact]
    public async Task A_correction_in_a_record_is_sent_when_the_session_resumes()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers.PublishAsync(0, "a", "current", retain: true);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await subscriber.ExpectTextsAsync("current");
        await subscriber.DisconnectAsync();
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var record = SessionRecordFormat.TryDecode((await records.GetAsync("client//s"))!.Value)!;
        var changed = record with { Corrections = ["a"], Connection = record.Version + 1_000_000 };
        var message = OutgoingMessage.Of(SessionRecordFormat.Encode(changed));
        await records.WriteAsync(
            [LatestWrite.Put("client//s", message) with { Version = changed.Version }]);

        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("current");
    }

    [Fact]
    public async Task A_session_gets_the_rest_of_its_retained_messages_at_another_node()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var names = Enumerable.Range(100, 800).Select(n => $"a/{n}").ToList();
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(names.Select((name, i) => Retained(name, 1, i + 1, name)));
        for (var answers = 0; answers < names.Count; answers++)
        {
            await publisher.ExpectAsync<MqttPubAckPacket>();
        }

        var subscriber = await brokers.SubscriberAsync(0, "s", "a/+");
        await subscriber.ExpectTextsAsync(names[..10]);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.CrashAsync(0);

        var resumed = await brokers.ConnectAsync(1, "s");
        var first = names.IndexOf(RawClient.TextOf(await resumed.ReceiveAsync()));
        Assert.InRange(first, 0, 10);
        await resumed.ExpectTextsAsync(names[(first + 1)..]);
        await resumed.DisconnectAsync();
        await brokers.PublishAsync(1, "a/end", "end");
        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("end");
    }

    private static MqttPublishPacket Retained(string text, int qos, int id = 1, string name = "a")
    {
        var packet = RawClient.Publish(name, text, qos, id);
        packet.Retain = true;
        return packet;
    }

    private static async Task<MqttPublishPacket> ReceiveExactlyOnceAsync(RawClient client)
    {
        var packet = await client.ReadAsync();
        for (; packet is MqttPubRelPacket release; packet = await client.ReadAsync())
        {
            await client.SendAsync(
                new MqttPubCompPacket { PacketIdentifier = release.PacketIdentifier });
        }

        var message = Assert.IsType<MqttPublishPacket>(packet);
        var id = message.PacketIdentifier;
        await client.SendAsync(new MqttPubRecPacket { PacketIdentifier = id });
        return message;
    }
}
