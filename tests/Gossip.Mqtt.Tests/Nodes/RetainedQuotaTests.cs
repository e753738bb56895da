using Gossip.Actors.Api.Packages;
using Gossip.Tests;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class RetainedQuotaTests
{
    private const int Memory = 400_000;

    private static readonly string Large = new('x', 10_000);

    private static readonly MqttOptions Named = Brokers.Defaults with
    {
        Authenticate = (client, _) => new(new MqttAccess(client.ClientId.Split('-')[0])),
    };

    [Fact]
    public async Task A_name_that_fills_its_share_can_only_shrink_and_delete()
    {
        await using var brokers = await StartAsync(Named);
        var greedy = await brokers.ConnectAsync(0, "greedy");
        await greedy.PublishAsync("status", "on", retain: true);

        await FillAsync(greedy);

        var node = brokers.Cluster[0].Node;
        Assert.InRange(NodeStore.LatestMemoryUsed(node), Memory * 3 / 4, Memory * 19 / 20);
        Assert.Equal(0, await greedy.PublishAsync("plain", Large));
        Assert.Equal(0, await greedy.PublishAsync("status", "off", retain: true));
        Assert.Equal(0x97, await greedy.PublishAsync("status", Large, retain: true));
        var other = await brokers.ConnectAsync(0, "other");
        Assert.Equal(0, await other.PublishAsync("new", Large + Large + Large, retain: true));
        Assert.Equal(0, await greedy.PublishAsync("unknown", "", retain: true));
        Assert.Equal(0, await greedy.PublishAsync("fill/0", "smaller", retain: true));
        for (var i = 1; i < 12; i++)
        {
            Assert.Equal(0, await greedy.PublishAsync($"fill/{i}", "", retain: true));
        }

        await Brokers.UntilAsync(async () => await greedy.PublishAsync("b", "1", true) == 0);
        Assert.Null(await (await node.OpenLatestAsync("mqtt")).GetVersionAsync("unknown"));
    }

    [Fact]
    public async Task The_will_of_a_name_without_room_is_not_retained()
    {
        await using var brokers = await StartAsync(Named);
        var subscriber = await brokers.SubscriberAsync(0, "other", "will");
        var dying = await brokers.ConnectAsync(0, "greedy-dying", connect =>
        {
            (connect.WillFlag, connect.WillRetain) = (true, true);
            (connect.WillTopic, connect.WillMessage) = ("will", "gone"u8.ToArray());
        });
        await FillAsync(await brokers.ConnectAsync(0, "greedy"));

        dying.Dispose();

        await subscriber.ExpectTextsAsync("gone");
        Assert.Null(await (await brokers.Cluster[0].Node.OpenLatestAsync("mqtt")).GetAsync("will"));
    }

    [Fact]
    public async Task Deletions_of_ever_new_names_count_towards_the_share()
    {
        await using var brokers = await StartAsync(Named);
        var greedy = await brokers.ConnectAsync(0, "greedy");

        for (var first = 1; first < 1200; first += 100)
        {
            var ids = Enumerable.Range(first, 100).ToList();
            await greedy.SendAsync(ids.Select(id => Retained($"gone/{id}", "", id)));
            foreach (var _ in ids)
            {
                Assert.Equal(0, (int)(await greedy.ExpectAsync<MqttPubAckPacket>()).ReasonCode);
            }
        }

        Assert.InRange(NodeStore.LatestMemoryUsed(brokers.Cluster[0].Node), 0, Memory * 99 / 100);
    }

    [Fact]
    public async Task Clients_that_are_all_anonymous_can_use_the_whole_limit()
    {
        await using var brokers = await StartAsync(Brokers.Defaults);

        await FillAsync(await brokers.ConnectAsync(0, "only"));

        Assert.InRange(NodeStore.LatestMemoryUsed(brokers.Cluster[0].Node), Memory, long.MaxValue);
        await brokers.SubscriberAsync(0, "new", "a");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task The_other_messages_of_a_batch_are_stored_and_answered(
        bool isVersion5, bool hasShares)
    {
        await using var brokers = await StartAsync(hasShares ? Named : Brokers.Defaults);
        var subscriber = await brokers.SubscriberAsync(0, "other", "+");
        var client = await brokers.ConnectAsync(0, "greedy-2", isVersion5: isVersion5);
        await FillAsync(await brokers.ConnectAsync(0, "greedy"));

        await client.SendAsync(
            RawClient.Publish("a", "first", id: 1), Retained("b", "refused", id: 2),
            Retained("c", "refused", id: 3, qos: 2), Retained("fill/0", "", id: 4),
            RawClient.Publish("a", "last", id: 5));

        (int, int)[] expected = isVersion5
            ? [(1, 0), (2, 0x97), (3, 0x97), (4, 0), (5, 0)]
            : [(1, 0), (4, 0), (5, 0)];
        foreach (var answer in expected)
        {
            Assert.Equal(answer, Describe(await client.ReadAsync()));
        }

        await subscriber.ExpectTextsAsync("first", "last");
        if (isVersion5)
        {
            // The refusal has ended the exchange, so this is no repeat.
            await client.SendAsync(RawClient.Publish("c", "refused", qos: 2, id: 3));
            await subscriber.ExpectTextsAsync("refused");
        }
        else
        {
            Assert.Null(await client.ReadAsync());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deletion_is_not_acknowledged_while_its_client_must_repeat_an_older_value(
        bool hasShares)
    {
        await using var brokers = await StartAsync(hasShares ? Named : Brokers.Defaults);
        var client = await brokers.ConnectAsync(0, "greedy-2", isVersion5: false);
        await FillAsync(await brokers.ConnectAsync(0, "greedy"));

        await client.SendAsync(Retained("b", "refused", id: 1), Retained("b", "", id: 2));

        Assert.Null(await client.ReadAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_value_without_room_is_not_repeated_after_a_newer_one_with_QoS_0(int qos)
    {
        await using var brokers = await StartAsync(Named);
        var subscriber = await brokers.SubscriberAsync(0, "other", "b");
        var client = await brokers.ConnectAsync(0, "greedy-2", isVersion5: false);
        await client.PublishAsync("b", "first", retain: true);
        await FillAsync(await brokers.ConnectAsync(0, "greedy"));

        await client.SendAsync(Retained("b", Large, id: 2, qos), Retained("b", "new", 0, qos: 0));

        Assert.Equal((2, 0), Describe(await client.ReadAsync()));
        await subscriber.ExpectTextsAsync("first", Large, "new");
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt");
        Assert.Equal("new"u8.ToArray(), (await values.GetAsync("b"))!.Value.ToArray());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_value_stays_refused_if_its_successor_with_QoS_0_has_no_room_either(
        bool hasShares)
    {
        await using var brokers = await StartAsync(hasShares ? Named : Brokers.Defaults);
        var subscriber = await brokers.SubscriberAsync(0, "other", "b");
        var client = await brokers.ConnectAsync(0, "greedy-2", isVersion5: false);
        var greedy = await brokers.ConnectAsync(0, "greedy");
        await FillAsync(greedy);

        await client.SendAsync(Retained("b", "old", id: 1), Retained("b", "new", id: 0, qos: 0));

        Assert.Null(await client.ReadAsync());
        await greedy.PublishAsync("b", "next");
        await subscriber.ExpectTextsAsync("next");
    }

    [Fact]
    public async Task A_new_name_on_a_full_node_is_not_repeated_after_its_deletion_with_QoS_0()
    {
        await using var brokers = await StartAsync(Brokers.Defaults);
        var client = await brokers.ConnectAsync(0, "device", isVersion5: false);
        await FillAsync(await brokers.ConnectAsync(0, "greedy"));

        await client.SendAsync(Retained("b", "old", id: 1), Retained("b", "", id: 0, qos: 0));

        Assert.Equal((1, 0), Describe(await client.ReadAsync()));
        Assert.Null(await (await brokers.Cluster[0].Node.OpenLatestAsync("mqtt")).GetAsync("b"));
    }

    [Fact]
    public async Task The_sessions_of_a_name_leave_room_when_other_topics_use_much_memory()
    {
        await using var brokers = await StartAsync(Named);
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("application");
        await values.PutAsync("large", new byte[Memory * 6 / 10]);
        await brokers.ConnectAsync(0, "other-1");

        for (var id = 0; ; id++)
        {
            var greedy = await brokers.ConnectAsync(0, $"greedy-{id}", AddWill);
            if (greedy.ConnAck.ReasonCode != MqttConnectReasonCode.Success)
            {
                break;
            }
        }

        Assert.InRange(NodeStore.LatestMemoryUsed(brokers.Cluster[0].Node), 0, Memory * 9 / 10);
        var other = await brokers.ConnectAsync(0, "other", AddWill);
        Assert.Equal(MqttConnectReasonCode.Success, other.ConnAck.ReasonCode);

        static void AddWill(MqttConnectPacket packet) =>
            (packet.WillFlag, packet.WillTopic, packet.WillMessage) = (true, "w", new byte[9000]);
    }

    private static Task<Brokers> StartAsync(MqttOptions options) =>
        Brokers.StartAsync(1, options, sizes: new() { LatestMemoryMax = Memory });

    /// <summary>Publishes retained messages under new names until one is refused.</summary>
    private static async Task FillAsync(RawClient client)
    {
        var count = 0;
        while (await client.PublishAsync($"fill/{count}", Large, retain: true) == 0)
        {
            count++;
        }
    }

    private static MqttPublishPacket Retained(string name, string text, int id, int qos = 1)
    {
        var packet = RawClient.Publish(name, text, qos, id);
        packet.Retain = true;
        return packet;
    }

    private static (int Id, int Reason) Describe(MqttPacket? answer) => answer switch
    {
        MqttPubAckPacket ack => (ack.PacketIdentifier, (int)ack.ReasonCode),
        MqttPubRecPacket received => (received.PacketIdentifier, (int)received.ReasonCode),
        _ => default,
    };
}
