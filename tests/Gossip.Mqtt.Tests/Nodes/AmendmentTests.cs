using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A large session stores only its changes before it answers.</summary>
[Slow]
public sealed class AmendmentTests
{
    private const string AmendmentKey = "amended/client//s";

    private static readonly ClientKey Client = new("", "s");

    [Fact]
    public async Task Subscribing_one_by_one_does_not_write_the_whole_session_each_time()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await ConnectLargeAsync(brokers, 0);
        var before = await CountBytesAsync();

        for (var i = 0; i < 20; i++)
        {
            await client.SubscribeAsync($"new/{i}");
        }

        var records = brokers[0].Parts.Records;
        var record = (await records.FindAsync(Client, default))!;
        Assert.Equal(100, record.Subscriptions.Length);
        Assert.InRange(await CountBytesAsync() - before, 1, 10 * records.Measure(record).Bytes);

        async Task<long> CountBytesAsync() =>
            (await brokers[0].Parts.Context.Node.TopicsAsync()).Sum(t => t.Statistics.Bytes);
    }

    [Fact]
    public async Task Answered_changes_survive_a_crash_and_their_key_is_deleted_afterwards()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var client = await ConnectLargeAsync(brokers, 0);
        await client.SubscribeAsync("first");
        await client.SubscribeAsync("second");
        await client.SendAsync(
            new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = [FilterOf(0)] });
        await client.ExpectAsync<MqttUnsubAckPacket>();

        await brokers.CrashAsync(0);

        string[] names = [FilterOf(0), "first", "second", FilterOf(1)];
        foreach (var name in names)
        {
            await brokers.PublishAsync(1, name, name);
        }

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync(names[1..]);
        await Brokers.UntilAsync(async () => !await brokers[1].Parts.Records.WatchAsync(default)
            .TakeWhile(change => !change.Key.StartsWith("client/", StringComparison.Ordinal))
            .AnyAsync(change => change.Key.StartsWith("amended/", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Changes_behind_a_partition_are_salvaged_with_their_record()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PartitionAsync();
        var left = await ConnectLargeAsync(brokers, 0);
        await left.SubscribeAsync("left");
        var right = await brokers.SubscriberAsync(1, "s", "right");

        await brokers.HealAsync();

        await right.ExpectDisconnectAsync(0x98);
        await Brokers.UntilAsync(async () =>
            await brokers[1].Parts.Records.FindSalvagedAsync(Client, default)
                is { Subscriptions.Length: 81 });
        var resumed = await brokers.ConnectAsync(1, "s");
        string[] names = [FilterOf(0), "left", "right"];
        foreach (var name in names)
        {
            await brokers.PublishAsync(0, name, name);
        }

        await resumed.ExpectTextsAsync(names);
    }

    [Fact]
    public async Task Amendments_are_also_written_beside_a_peer_without_a_listener()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var roster = brokers[0].Parts.Roster;
        await brokers[1].DisposeAsync();
        await Brokers.UntilAsync(() => roster.Serving is []);

        await ConnectLargeAsync(brokers, 0);

        Assert.Contains(
            await brokers.Cluster[0].Node
                .SubscribeAsync<byte[]>(
                    "mqtt.clients", new() { Start = StartAt.Beginning, StopAtEnd = true })
                .ToListAsync(),
            write => write.Headers.GetValueOrDefault(LatestHeaders.Key) == AmendmentKey);
    }

    [Fact]
    public async Task A_client_can_unsubscribe_when_there_is_no_room_for_an_amendment()
    {
        await using var brokers =
            await Brokers.StartAsync(1, sizes: new() { LatestMemoryMax = 1 << 20 });
        var client = await ConnectLargeAsync(brokers, 0);
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        await client.DisconnectAsync();
        client = await brokers.ConnectAsync(0, "s");
        await Brokers.UntilAsync(async () => await records.GetAsync(AmendmentKey) is null);
        var full = await Assert.ThrowsAsync<GossipException>(async () =>
        {
            for (var i = 0; i < 1000; i++)
            {
                await records.PutAsync($"fill/{i}", new byte[20_000]);
            }
        });
        Assert.Equal(GossipErrorCodes.LatestFull, full.Code);

        await client.SendAsync(
            new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = [FilterOf(0)] });

        await client.ExpectAsync<MqttUnsubAckPacket>();
        var record = await brokers[0].Parts.Records.FindAsync(Client, default);
        Assert.Equal(79, record!.Subscriptions.Length);
    }

    [Fact]
    public async Task An_amendment_without_a_record_is_deleted_only_after_catching_up()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PartitionAsync();
        var store = brokers[0].Parts.Records;
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var amendment = new SessionAmendment(3, [], new(Client, 1, 7) { Writes = 5 });
        await store.SaveForAnswerAsync(amendment, default);

        await store.DeleteReplacedAsync([amendment], hasCaughtUp: () => false, default);
        Assert.NotNull(await records.GetAsync(AmendmentKey));

        await store.DeleteReplacedAsync([amendment], hasCaughtUp: () => true, default);
        Assert.Null(await records.GetAsync(AmendmentKey));
    }

    [Theory]
    [InlineData(7, 2, "a b")]
    [InlineData(7, 3, "b c")]
    [InlineData(7, 4, "b c")]
    [InlineData(7, 6, "a b")]
    [InlineData(8, 4, "a b")]
    public void It_applies_only_to_records_of_its_connection_from_its_base_on(
        long connection, long writes, string expected)
    {
        var partial = new SessionRecord(Client, 1, 7) { Writes = 5, Subscriptions = [new("c", 1)] };
        var bytes = new SessionAmendment(3, ["a"], partial).Encode(limit: 1000);
        var whole = new SessionRecord(Client, 1, connection)
        {
            Writes = writes,
            Subscriptions = [new("a", 1), new("b", 1)],
        };

        var result = SessionAmendment.TryDecode(bytes)!.ApplyTo(whole);

        Assert.Equal(expected.Split(' '), result.Subscriptions.Select(s => s.Filter));
        Assert.Null(SessionRecordFormat.TryDecode(bytes));
        Assert.Null(SessionAmendment.TryDecode(bytes.AsMemory(0, 8)));
    }

    private static string FilterOf(int number) => $"{number}/{new string('x', 200)}";

    private static async Task<RawClient> ConnectLargeAsync(Brokers brokers, int node)
    {
        var client = await brokers.ConnectAsync(node, "s");
        for (var i = 0; i < 80; i++)
        {
            await client.SubscribeAsync(FilterOf(i));
        }

        return client;
    }
}
