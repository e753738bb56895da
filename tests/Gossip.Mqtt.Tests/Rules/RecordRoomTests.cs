using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Tests;

public sealed class RecordRoomTests
{
    private static readonly SessionRecord Empty = new(new("", "c"), 1, 1);

    [Fact]
    public void The_running_total_equals_the_encoded_size_of_the_subscriptions()
    {
        var list = new SubscriptionList(Empty.Client, [new("a", 1), new("gone", 0)]);
        list.Set(new("a", 2) { Id = 20_000 });
        list.Set(new("$share/g/" + new string('ä', 100), 1));
        list.MoveGroupStart(list.All[0].Filter, "cursor");
        list.Remove("gone");

        var record = Empty with { Subscriptions = list.All };

        Assert.Equal(SizeOf(record) - SizeOf(Empty), list.StoredBytes);
    }

    [Fact]
    public void A_record_loses_its_sections_before_its_block_of_packet_ids()
    {
        var least = Empty with { Subscriptions = [new("a", 1)], Exchanges = new(5, 7) };
        var record = least with
        {
            Subscriptions = [new("a", 1) { RetainedAfter = "a", Start = new("cursor") }],
            Corrections = ["a"],
            Exchanges = new(5, 7) { IsComplete = true, Inbound = [(1, 1)] },
        };

        Assert.Equal(
            SessionRecordFormat.Encode(record), RecordRoom.EncodeReduced(record, SizeOf(record)));
        Assert.Equal(
            SessionRecordFormat.Encode(least), RecordRoom.EncodeReduced(record, SizeOf(least)));
        Assert.True(RecordRoom.EncodeReduced(record, SizeOf(least) - 1).Length < SizeOf(least));
    }

    private static int SizeOf(SessionRecord record) => SessionRecordFormat.Encode(record).Length;
}
