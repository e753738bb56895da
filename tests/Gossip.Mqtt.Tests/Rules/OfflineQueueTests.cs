using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Tests;

public sealed class OfflineQueueTests
{
    private static readonly SessionRecord Record =
        new(new("", "c"), 1, 1) { Cursor = "0", Subscriptions = [new("a", 1)] };

    private static readonly OfflineQueue Queue = (OfflineQueue.EmptyFor(Record) with { End = "9" })
        .Add(QueuedMessage.Of(Message(3))).Add(QueuedMessage.Of(Message(5)));

    [Fact]
    public void A_stored_queue_is_no_session_record_and_a_cut_one_is_ignored()
    {
        var bytes = OfflineQueueFormat.Encode(Queue with { Missed = 7, IsFull = true });

        Assert.Equal(bytes, OfflineQueueFormat.Encode(OfflineQueueFormat.TryDecode(bytes)!));
        Assert.Null(SessionRecordFormat.TryDecode(bytes));
        Assert.All(
            Enumerable.Range(0, bytes.Length),
            length => Assert.Null(OfflineQueueFormat.TryDecode(bytes.AsMemory(0, length))));
    }

    [Fact]
    public void Expired_messages_give_their_room_back()
    {
        var now = DateTimeOffset.UnixEpoch;
        var queue = Queue.Add(new(new byte[100], now));

        Assert.Equal(Queue.Bytes, queue.WithoutExpired(now).Bytes);
    }

    [Fact]
    public void The_cursor_moves_through_the_copies_to_the_end_and_a_copy_is_not_repeated()
    {
        var start = new TopicPlace(default, "0");
        var first = Message(3) with { Before = start, After = start.AfterCopy(Original(3)) };
        var second = new PlacedMessage(
            first.Content, first.After, first.After.AfterCopy(Original(5)));
        var feed = new SessionFeed(new(default, "0") { Shortcut = new([first, second], After(9)) });
        feed.Follow(After(8));
        feed.OfferLive(Message(10, id: 5));

        Assert.Equal("0", feed.Progress(After(8)).Cursor);
        feed.Dequeue();
        Assert.Equal("3", feed.Progress(After(8)).Cursor);
        feed.Dequeue();
        Assert.Equal("9", feed.Progress(After(8)).Cursor);
        Assert.Null(feed.Dequeue());
    }

    [Fact]
    public void A_client_that_leaves_during_a_pass_keeps_its_progress()
    {
        var (feed, pass) = (new SessionFeed(After(1)), new object());
        feed.BeginPass(pass, After(9));

        Assert.False(feed.AdvancePass(new(), After(7)));
        Assert.True(feed.AdvancePass(pass, After(5)));
        Assert.Equal("5", feed.Progress(After(9)).Cursor);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Sessions_on_a_busy_name_leave_room_for_others(int sessions)
    {
        const int Room = 64 << 20;
        var room = new QueueRoom(240 << 10, Room);
        var (empty, copy) = (OfflineQueue.EmptyFor(Record), new QueuedMessage(new byte[500], null));
        var used = 0;
        for (var queue = empty; room.Admits("busy", queue, 500); queue = queue.Add(copy))
        {
            for (var i = 0; i < sessions && room.Admits("busy", queue, 500); i++)
            {
                room.Charge("busy", 500);
                used += 500;
            }
        }

        Assert.InRange(used, Room / 4, Room / 3);
        Assert.True(room.Admits("busy", empty, 500));
        room.Charge("busy", (Room / 2) - used);
        Assert.False(room.Admits("busy", empty, 500));
        Assert.True(room.Admits("other", empty, 100_000));
    }

    private static TopicPlace After(int position) => new(new(position, 1), $"{position}");

    private static PlacedMessage Message(int position, int? id = null) => new(
        new("a", new byte[1], new Dictionary<string, string>()),
        After(position - 1),
        new(Original(position, id)));

    private static Message<byte[]> Original(int position, int? id = null) => new([1])
    {
        Id = $"{id ?? position}",
        Position = new(position, 0),
        Cursor = $"{position}",
    };
}
