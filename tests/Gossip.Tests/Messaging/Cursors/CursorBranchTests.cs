using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Cursors;

/// <summary>A cursor is resumed on a node whose log has other entries in the same slots.</summary>
[Row("G34")]
public sealed class CursorBranchTests
{
    private static readonly TopicName Topic = new("news");

    private static readonly Entry[] Lost = Write("lost", 10, 20, 30, 40);

    [Theory]
    [InlineData(10L, 50L)]
    [InlineData(10L, 50L, 60L, 70L)]
    [InlineData(10L, 50L, 60L, 70L, 80L)]
    [InlineData(10L, 20L, 30L, 40L)]
    [InlineData(10L, 11L, 12L, 13L, 14L)]
    public async Task Only_the_log_with_another_branch_is_read_again(params long[] times)
    {
        var (kept, other) = (Write("kept", times), new TestLog(Topic, 2));
        var cursor = await EndOfAsync(await OpenAsync([.. Lost, other[1]]));
        var restored = await OpenAsync([.. kept, other[1], other[2]]);

        Assert.Equal([.. kept, other[2]], await ResumeAsync(restored, cursor));
        Assert.Equal(1, restored.OtherBranches);
    }

    [Fact]
    public async Task A_clock_that_was_ahead_for_a_while_does_not_hide_a_later_rollback()
    {
        var first = await (await OpenAsync(Write("lost", 10, 9_000, 9_001, 30, 40)))
            .ReadAsync(StartAt.Beginning);
        await ReadAsync(first);
        var kept = Write("kept", 10, 50);

        Assert.Equal(kept, await ResumeAsync(await OpenAsync(kept), first.Cursor));
    }

    [Fact]
    public async Task A_node_that_is_behind_a_step_of_the_clock_repeats_the_log_and_skips_nothing()
    {
        var log = Write("same", 10, 9_000, 30, 40, 50);
        var cursor = await EndOfAsync(await OpenAsync(log[..4]));
        var behind = await OpenAsync(log[..2]);
        var reader = await behind.ReadAsync(StartAt.After(cursor));

        await behind.DeliverAsync(log[2..]);

        Assert.Equal(log, await ReadAsync(reader));
    }

    [Fact]
    public async Task A_cursor_from_the_future_repeats_a_shorter_log_unless_that_has_its_clock()
    {
        var future = TimeProvider.System.GetUtcNow().AddDays(30).ToUnixTimeMilliseconds();
        var (lost, kept) = (Write("lost", 10, future, future + 1), Write("kept", 10, 50));
        var cursor = await EndOfAsync(await OpenAsync(lost));

        Assert.Equal(kept, await ResumeAsync(await OpenAsync(kept), cursor));
        Assert.Empty(await ResumeAsync(await OpenAsync(lost[..2]), cursor));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cursor_remembers_that_a_time_was_in_the_future(bool startsAtEnd)
    {
        var future = TimeProvider.System.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds();
        var (lost, kept) = (Write("lost", 10, future, future + 1), Write("kept", 10, 50));
        var issuer = await OpenAsync(lost);
        var first = await issuer.ReadAsync(startsAtEnd ? StartAt.Now : StartAt.Beginning);
        await ReadAsync(first);

        var restored = await OpenAsync(kept);
        restored.Clock = new(new ShiftedClock { Shift = TimeSpan.FromDays(2) });

        Assert.Equal(kept, await ResumeAsync(restored, first.Cursor));
    }

    [Fact]
    public async Task Only_the_author_repeats_a_shorter_log_after_its_time_has_stepped_forward()
    {
        var source = new ShiftedClock { Shift = TimeSpan.FromDays(-2) };
        var restored = await OpenAsync([]);
        restored.Clock = new(source);
        var kept = Write("kept", 10, restored.Clock.Now.UnixMilliseconds);
        await restored.DeliverAsync(kept);
        var yesterday = TimeProvider.System.GetUtcNow().AddDays(-1).ToUnixTimeMilliseconds();
        var cursor = await EndOfAsync(await OpenAsync(Write("lost", 10, yesterday, yesterday)));

        source.Shift = TimeSpan.Zero;

        Assert.Empty(await ResumeAsync(restored, cursor));
        restored.Self = kept[0].Dot.Log.Author;
        Assert.Equal(kept, await ResumeAsync(restored, cursor));
    }

    [Fact]
    public async Task A_node_that_is_only_behind_repeats_nothing()
    {
        var log = Write("same", 10, 20, 30, 40, 50);
        var first = await (await OpenAsync(log[..4])).ReadAsync(StartAt.Beginning);
        await ReadAsync(first);
        var behind = await OpenAsync(log[..2]);
        var reader = await behind.ReadAsync(StartAt.After(first.Cursor));
        Assert.Empty(await ReadAsync(reader));

        await behind.DeliverAsync(log[2..]);

        Assert.Equal([log[4]], await ReadAsync(reader));
    }

    [Fact]
    public async Task A_reader_goes_back_when_a_branch_with_earlier_times_reaches_its_slot()
    {
        var (kept, other) = (Write("kept", 10, 11, 12, 13), new TestLog(Topic, 2));
        var restored = await OpenAsync([.. kept[..3], other[1]]);
        var cursor = await EndOfAsync(await OpenAsync(Lost));
        var reader = await restored.ReadAsync(StartAt.After(cursor));
        await ReadAsync(reader);
        cursor = reader.Cursor;

        await restored.DeliverAsync(kept[3]);

        Assert.Equal(kept, await ReadAsync(reader));
        Assert.Equal(kept, await ResumeAsync(restored, cursor));
        Assert.Empty(await ResumeAsync(restored, reader.Cursor));
    }

    [Fact]
    public async Task Deleted_entries_of_another_branch_are_reported_as_missed()
    {
        var kept = Write("kept", 10, 50, 60, 70, 80);
        var restored = await OpenAsync(kept);
        await restored.TrimAsync(kept[0].Dot.Log, floor: 5);
        var cursor = await EndOfAsync(await OpenAsync(Lost));

        var reader = await restored.ReadAsync(StartAt.After(cursor));

        Assert.Equal(4, Assert.Single(await reader.ReadAsync(10, default)).Missed?.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000_000)]
    public async Task A_folded_cursor_knows_the_branches_of_old_and_new_logs(long timeOfOthers)
    {
        Entry[] others =
        [
            .. from number in Enumerable.Range(1, 400)
               select new TestLog(Topic, 2, (ulong)number)
                   .Add([new(new byte[1])], timeOfOthers + number),
        ];
        var (lost, kept) = (Write("lost", 1, 500, 600), Write("kept", 1, 700));
        var cursor = await EndOfAsync(await OpenAsync([.. lost, .. others]));
        Assert.IsType<CursorContent.Folded>(CursorFormat.Decode(TopicId.OfPublic(Topic), cursor));

        Assert.Equal(kept, await ResumeAsync(await OpenAsync([.. kept, .. others]), cursor));
    }

    [Fact]
    public async Task A_cursor_with_only_a_position_is_refused_if_another_entry_is_there()
    {
        var (id, store) = (TopicId.OfPublic(Topic), new MemoryStore());
        var kept = Write("kept", 10, 50, 60);
        var restored = await Replica.OpenAsync(store, Topic);
        await restored.DeliverAsync(kept);
        var place = new CursorContent.Local((await store.HistoryAsync(id, default)).Id, new(2, 0));

        Assert.Equal([kept[2]], await ResumeAsync(restored, CursorAfter(kept[1])));
        var error = await Assert.ThrowsAsync<GossipException>(
            () => ResumeAsync(restored, CursorAfter(Lost[1])));
        Assert.Equal(GossipErrorCodes.PositionAhead, error.Code);

        string CursorAfter(Entry last) =>
            CursorFormat.Encode(id, place with { Anchor = new(2, LogAnchor.CheckOf(last.Id)) });
    }

    [Fact]
    public async Task A_released_cursor_still_covers_its_slots()
    {
        var earlier = await OpenAsync(Lost);
        var kept = Write("kept", 10, 50, 60, 70, 80);

        var read = await ResumeAsync(await OpenAsync(kept), await ReleasedEndOfAsync(earlier));

        Assert.Equal([kept[4]], read);
    }

    [Fact]
    public async Task A_cursor_that_continues_a_released_one_does_not_vouch_for_its_earlier_slots()
    {
        var earlier = await OpenAsync(Lost);
        var kept = Write("kept", 10, 50, 60, 70, 80);
        var restored = await OpenAsync(kept);
        var first = await restored.ReadAsync(StartAt.After(await ReleasedEndOfAsync(earlier)));
        await ReadAsync(first);

        var second = await restored.ReadAsync(StartAt.After(first.Cursor));
        await ReadAsync(second);

        var log = LogKey.Of(kept[1].Dot.Log);
        Assert.False(second.HasPassed(new(log, new(2, 0), IsUnique: false)));
    }

    /// <summary>Writes one branch of the same log. Only the first entries can be equal.</summary>
    private static Entry[] Write(string branch, params long[] times)
    {
        var log = new TestLog(Topic, 1);
        return [.. times.Select((time, i) => log.Add([new(new byte[] { Mark(i) })], time))];

        byte Mark(int index) => index == 0 ? (byte)0 : (byte)branch[0];
    }

    private static async Task<Replica> OpenAsync(Entry[] entries)
    {
        var replica = await Replica.OpenAsync(new MemoryStore(), Topic);
        await replica.DeliverAsync(entries);
        return replica;
    }

    private static async Task<string> EndOfAsync(Replica replica) =>
        (await replica.ReadAsync(StartAt.Now)).Cursor;

    /// <summary>Returns the cursor as releases up to 0.4.0 wrote it, without anchors.</summary>
    private static async Task<string> ReleasedEndOfAsync(Replica replica)
    {
        var id = TopicId.OfPublic(Topic);
        var cursor = (CursorContent.Portable)CursorFormat.Decode(id, await EndOfAsync(replica));
        return CursorFormat.TryEncode(id, cursor with { Anchors = [] })!;
    }

    private static async Task<List<Entry>> ResumeAsync(Replica replica, string cursor) =>
        await ReadAsync(await replica.ReadAsync(StartAt.After(cursor)));

    private static async Task<List<Entry>> ReadAsync(CursorReader reader)
    {
        var read = new List<Entry>();
        while (await reader.ReadAsync(2, default) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                reader.Begin(entry);
                read.Add(entry.Entry);
            }
        }

        return read;
    }
}
