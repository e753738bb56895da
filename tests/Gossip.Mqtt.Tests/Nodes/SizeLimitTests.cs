using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class SizeLimitTests
{
    private const int KiB = 1024;

    private static readonly GossipLimitOptions Lowered = new() { PayloadBytesMax = 256 * KiB };

    [Fact]
    public async Task A_persistent_session_has_2000_ordinary_subscriptions_by_default()
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: logs);
        var filters = Enumerable.Range(0, 2001).Select(n => $"{n}".PadLeft(60, 'x')).ToArray();
        var client = await brokers.ConnectAsync(0, "home");

        // Each SUBSCRIBE stores the whole record, so only the last ones are sent singly.
        Assert.DoesNotContain(0x97, await SubscribeAsync(client, filters[..1980]));
        foreach (var filter in filters[1980..2000])
        {
            Assert.Equal(1, await client.SubscribeAsync(filter));
        }

        Assert.Equal(0x97, await client.SubscribeAsync(filters[2000]));
        await client.DisconnectAsync();
        await brokers.PublishAsync(0, filters[1999], "heard");
        await (await brokers.ConnectAsync(0, "home")).ExpectTextsAsync("heard");
        Assert.Single(logs.With("mqtt.subscriptions-max"));
    }

    [Fact]
    public async Task A_subscription_that_does_not_fit_into_the_record_is_refused()
    {
        await using var brokers = await Brokers.StartAsync(1, sizes: Lowered);
        var filters = Enumerable.Range(0, 270).Select(n => $"{n}".PadLeft(1000, 'x')).ToArray();
        var client = await brokers.ConnectAsync(0, "many");
        var clean = await brokers.ConnectAsync(0, "clean", c => c.SessionExpiryInterval = 0);

        var codes = await SubscribeAsync(client, filters);

        Assert.Equal([1, 0x97], codes.Distinct());
        Assert.Equal(0, await client.SubscribeAsync(filters[0], qos: 0));
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var record = await records.GetAsync("client//many");
        Assert.InRange(record!.Value.Length, 254 * KiB, 256 * KiB);
        Assert.DoesNotContain(0x97, await SubscribeAsync(clean, filters));
    }

    [Fact]
    public async Task A_persistent_session_can_fill_its_record_with_short_filters()
    {
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { MaxSubscriptions = 10_000 }, sizes: Lowered);
        var filters = Enumerable.Range(0, 6500).Select(n => $"{n}".PadLeft(34, 'x')).ToArray();
        var client = await brokers.ConnectAsync(0, "many");

        Assert.DoesNotContain(0x97, await SubscribeAsync(client, filters));

        await client.DisconnectAsync();
        await brokers.PublishAsync(0, filters[^1], "heard");
        await (await brokers.ConnectAsync(0, "many")).ExpectTextsAsync("heard");
    }

    [Fact]
    public async Task A_record_that_is_too_large_does_not_keep_others_from_being_saved()
    {
        await using var brokers = await Brokers.StartAsync(1, sizes: Lowered);
        var node = brokers.Cluster[0].Node;
        var time = TimeProvider.System;
        var context =
            new ListenerContext(node, Brokers.Defaults, time, new(NullLogger.Instance, time));
        var values = await node.OpenLatestAsync("records");
        var store = new SessionStore(context, new(context, values, brokers[0].Parts.Peers));
        var small = new SessionRecord(new("", "small"), 1, 1);
        var large = small with { Client = new("", "large"), Cursor = new('x', 256 * KiB) };

        Assert.Equal([large], await store.SaveFittingAsync([large, small], default));

        Assert.NotNull(await store.FindAsync(small.Client, default));
    }

    [Fact]
    public async Task A_repeated_subscription_does_not_wait_for_its_record()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.SubscriberAsync(0, "c", "a");
        var before = brokers[0].Status().AnswersWithoutCopy;

        await client.SubscribeAsync("a");
        Assert.Equal(before, brokers[0].Status().AnswersWithoutCopy);

        await client.SubscribeAsync("a", qos: 0);
        Assert.Equal(before + 1, brokers[0].Status().AnswersWithoutCopy);
    }

    [Fact]
    public async Task Unsubscribe_packets_that_arrive_together_share_one_record()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var filters = Enumerable.Range(1, 50).Select(n => $"{n}").ToArray();
        var client = await brokers.ConnectAsync(0, "many");
        await SubscribeAsync(client, [.. filters, "kept"]);
        var before = brokers[0].Status().AnswersWithoutCopy;

        await client.SendAsync(filters.Select((filter, i) => new MqttUnsubscribePacket
        {
            PacketIdentifier = (ushort)(i + 1),
            TopicFilters = [filter],
        }));

        for (var id = 1; id <= filters.Length; id++)
        {
            Assert.Equal(id, (await client.ExpectAsync<MqttUnsubAckPacket>()).PacketIdentifier);
        }

        // The node has no peer, so it counts each record on which an answer depends.
        Assert.Equal(before + 1, brokers[0].Status().AnswersWithoutCopy);
        await client.DisconnectAsync();
        await brokers.PublishAsync(0, filters[^1], "unwanted");
        await brokers.PublishAsync(0, "kept", "heard");
        await (await brokers.ConnectAsync(0, "many")).ExpectTextsAsync("heard");
    }

    [Fact]
    public async Task A_client_is_found_without_visiting_the_others()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var alone = MeasureLookup();

        for (var i = 0; i < 200; i++)
        {
            await brokers.ConnectAsync(0, $"other-{i}");
        }

        Assert.InRange(MeasureLookup(), 1, alone + 4000);

        // An unknown client needs no description, whose cost would hide that of the search.
        long MeasureLookup() => Enumerable.Range(0, 3).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Throws<GossipException>(() => brokers[0].GetClient("unknown"));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
    }

    [Fact]
    public async Task A_message_can_have_900_KiB_by_default()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(1, "s", "devices");
        var text = new string('x', 900 * KiB);

        await brokers.PublishAsync(0, "devices", text, retain: true);

        await subscriber.ExpectTextsAsync(text);
    }

    [Fact]
    public async Task A_limit_that_the_node_defeats_is_reported_and_not_announced()
    {
        using var logs = new LoggedWarnings();
        var options = Brokers.Defaults with { MaxPayloadBytes = 1 << 20, MaxSubscriptions = 5000 };

        await using var brokers = await Brokers.StartAsync(1, options, sizes: Lowered, logs: logs);

        Assert.Collection(
            logs.With("sizes.payload-bytes-max"),
            line => Assert.Contains("mqtt.payload-bytes-max is 1048576", line),
            line => Assert.Contains("mqtt.subscriptions-max is 5000", line));
        Assert.Equal(279_552u, (await brokers.ConnectAsync(0, "c")).ConnAck.MaximumPacketSize);
    }

    [Fact]
    public async Task A_payload_above_the_limit_is_refused_alone()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxPayloadBytes = 4 });
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        var client = await brokers.ConnectAsync(0, "new");
        var old = await brokers.ConnectAsync(0, "old", isVersion5: false);

        await old.SendAsync(RawClient.Publish("a", "large", id: 99));
        await old.PublishAsync("b", "fits");
        await client.SendAsync(
            RawClient.Publish("a", "large", qos: 0), RawClient.Publish("a", "large", qos: 2));

        Assert.Equal(0x97, (int)(await client.ExpectAsync<MqttPubRecPacket>()).ReasonCode);
        Assert.Equal(0x97, await client.PublishAsync("a", "large"));
        Assert.Equal(0, await client.PublishAsync("a", "fits"));
        await subscriber.ExpectTextsAsync("fits");
        Assert.Equal(4, brokers[0].Status().Refusals["packet-too-large"]);
    }

    private static async Task<int[]> SubscribeAsync(RawClient client, string[] filters)
    {
        const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [.. filters.Select(
                filter => new MqttTopicFilter { Topic = filter, QualityOfServiceLevel = Qos })],
        });
        var answer = await client.ExpectAsync<MqttSubAckPacket>();
        return [.. answer.ReasonCodes.Select(code => (int)code)];
    }
}
