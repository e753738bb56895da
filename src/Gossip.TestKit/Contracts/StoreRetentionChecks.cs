using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks retention, lost entries and late entries.</summary>
internal sealed class StoreRetentionChecks : StoreChecks
{
    private const int AnyBytes = int.MaxValue;

    public async Task Below_a_floor_nothing_is_left()
    {
        Log.PayloadBytes = 10;
        await CommitAsync(Log.Append(1, 2100, position: 1));
        var before = await Store.StatisticsAsync(Id, Go);
        await CommitAsync(Log.Batch() with
        {
            Logs = [Log.Record(2100, 2100) with { Floor = 2048, FloorMax = 2048 }],
        });

        await VerifyAsync();
        await ReopenAsync();
        var record = Check.Single((await LoadAsync()).Logs);
        Check.Equal((2048, 2048), (record.Floor, record.FloorMax));
        await VerifyAsync();

        // A closure lowers the floor, and brings nothing back by itself.
        await CommitAsync(Log.Batch() with
        {
            Logs =
            [
                new()
                {
                    Log = Log.Id,
                    Floor = 1024,
                    FloorMax = 2048,
                    Head = 1023,
                    Delivered = 1499,
                    Closure = Log.ClosedAt(1500),
                },
            ],
        });
        record = Check.Single((await LoadAsync()).Logs);
        Check.Equal(
            (1024, 2048, 1023, 1499),
            (record.Floor, record.FloorMax, record.Head, record.Delivered));
        Check.Empty(await Store.ReadDeliveredAsync(Id, 0, 1, AnyBytes, Go));

        async Task VerifyAsync()
        {
            Check.Equal(
                Enumerable.Range(2048, 53).Select(seq => (long)seq),
                (await Store.ReadAsync(Id, Log.Id, new(1, 9999), 9999, AnyBytes, Go))
                    .Select(e => e.Header.Seq));
            var first = await Store.ReadDeliveredAsync(Id, 0, 1, AnyBytes, Go);
            Check.Equal(2048, first[0].Position);
            Check.Equal(new(2047, 2048), first[0].Missed);
            Check.Equal(53, await Store.CountAfterAsync(Id, 0, Go));
            var history = await Store.HistoryAsync(Id, Go);
            Check.Equal((2047, 2047), (history.Forgotten, history.ForgottenTo));
            Check.Empty(await Store.ReadHeadersAsync(Id, Log.Id, new(1, 2047), 9999, Go));
            Check.Null(await Store.FindAsync(Log[2047].Id, Go));
            Check.NotNull(await Store.FindAsync(Log[2048].Id, Go));
            var after = await Store.StatisticsAsync(Id, Go);
            Check.Equal(
                (53, 53, Log.Range(2048, 2100).Sum(e => e.Size), Log[2048].Header.Time),
                (after.Entries, after.Payloads, after.Bytes, after.Oldest));
            Check.Equal(before.Newest, after.Newest);
            var left = Check.Single(await Store.SurveyAsync(Id, Go));
            Check.Equal((2L, 53L, after.Bytes), (left.Number, left.Entries, left.Bytes));
        }
    }

    public async Task A_reader_is_told_what_retention_took_and_nothing_else()
    {
        // At 1 to 3 another log, of which a closure takes 2 and 3 back; 4 to 1026 are forgotten.
        var other = new TestLog(Topic, 2);
        await CommitAsync(other.Append(1, 3, position: 1));
        await CommitAsync(Log.Append(1, 1100, position: 4));
        await CommitAsync(other.Batch() with { Logs = [other.Record(1, 1, other.ClosedAt(2))] });
        await CommitAsync(Log.Batch() with
        {
            Logs = [Log.Record(1100, 1100) with { Floor = 1024, FloorMax = 1024 }],
        });
        await ReopenAsync();

        Check.Equal(
            [(1, null), (1027, new(1023, 1027)), (1028, null)],
            (await ReadAsync(after: 0)).Select(d => (d.Position, d.Missed)));
        Check.Equal(
            [(1027, new(1, 1027)), (1028, null), (1029, null)],
            (await ReadAsync(after: 1025)).Select(d => (d.Position, d.Missed)));
        Check.True((await ReadAsync(after: 1026)).All(d => d.Missed is null));
        Check.Equal(78, await Store.CountAfterAsync(Id, 0, Go));
        Check.Equal(77, await Store.CountAfterAsync(Id, 1, Go));
        Check.Equal(76, await Store.CountAfterAsync(Id, 1027, Go));
        Check.Equal(0, await Store.CountAfterAsync(Id, 1103, Go));
        Check.Equal(-2, await Store.CountAfterAsync(Id, 1105, Go));

        Task<ImmutableArray<DeliveredEntry>> ReadAsync(long after) =>
            Store.ReadDeliveredAsync(Id, after, 3, AnyBytes, Go);
    }

    public async Task A_survey_says_when_the_newest_arrived()
    {
        Log.PayloadBytes = 10;
        var (early, late) = (Log[1023].Header.Time - 5, Log[1030].Header.Time + 5);
        await CommitAsync(Log.Append(1, 1023, position: 1) with { Arrived = early });
        await CommitAsync(Log.Append(1024, 1030, position: 1024) with { Arrived = late });
        Check.Equal(
            [
                new(Log.Id, 0, 1023, Log.Range(1, 1023).Sum(e => e.Size), early)
                {
                    CanGo = true,
                },
                new(Log.Id, 1, 7, Log.Range(1024, 1030).Sum(e => e.Size), late)
                {
                    IdleFloor = 1031,
                },
            ],
            (await Store.SurveyAsync(Id, Go)).OrderBy(s => s.Number));
        Check.Empty(await Store.SurveyAsync(TopicId.OfPublic(new("other")), Go));
    }

    public async Task A_floor_above_the_head_deletes_the_last_segment_and_keeps_its_last_header()
    {
        await CommitAsync(Log.Append(1, 3, position: 1));
        var skipped = IntervalSet.Of(new SeqRange(4, 6));
        var deleted = Log.Record(3, 3) with { Floor = 4, FloorMax = 4, Skipped = skipped };
        await CommitAsync(Log.Batch() with { Logs = [deleted] });
        await ReopenAsync();

        Check.Equal(deleted, Check.Single((await LoadAsync()).Logs));
        Check.Empty(await Store.SurveyAsync(Id, Go));
        Check.Equal(0, (await Store.StatisticsAsync(Id, Go)).Bytes);
        Check.Equal(Log[3].SignedHeader, await Store.FindDeletedHeadAsync(Id, Log[3].Dot, Go));

        await CommitAsync(Log.Batch() with { DeletedHeads = [Log[5].SignedHeader] });
        Check.Null(await Store.FindDeletedHeadAsync(Id, Log[3].Dot, Go));
        Check.Equal(Log[5].SignedHeader, await Store.FindDeletedHeadAsync(Id, Log[5].Dot, Go));
    }

    /// <summary>A day may have passed since the clock was last followed, and no more.</summary>
    public async Task Arrivals_move_with_a_clock_that_was_set()
    {
        const long hour = 3_600_000, day = 24 * hour, now = 1000 * day;
        Check.Equal(TimeSpan.Zero, await FollowAsync(now));
        await CommitAsync(Log.Append(1, 1023, position: 1) with { Arrived = now - (40 * day) });
        await CommitAsync(Log.Append(1024, 1030, position: 1024) with { Arrived = now + hour });

        Check.Equal(TimeSpan.Zero, await FollowAsync(now + day));
        Check.Equal([now - (40 * day), now + hour], await ArrivalsAsync());
        await ReopenAsync();
        Check.Equal(TimeSpan.FromDays(400), await FollowAsync(now + (401 * day)));
        Check.Equal([now + (360 * day), now + (400 * day) + hour], await ArrivalsAsync());

        // The clock goes back: what it had stamped with a time to come follows.
        Check.Equal(TimeSpan.FromDays(-400), await FollowAsync(now + day));
        Check.Equal([now - (40 * day), now + hour], await ArrivalsAsync());

        Task<TimeSpan> FollowAsync(long clock) =>
            Store.FollowClockAsync(clock, TimeSpan.FromDays(1), Go);

        async Task<IEnumerable<long>> ArrivalsAsync() =>
            (await Store.SurveyAsync(Id, Go)).OrderBy(s => s.Number).Select(s => s.Newest);
    }

    public async Task What_is_lost_is_remembered_with_the_entries_beside_it()
    {
        var lost = IntervalSet.Of(new(3, 4), new(7, 7));
        await CommitAsync(Log.Append(1, 2, position: 1));
        await CommitAsync(Log.Batch(Log[5], Log[6], Log[8], Log[9]) with
        {
            Logs = [Log.Record(9, 9) with { Lost = lost }],
            Placements =
            [
                new(Log[5].Dot, 3), new(Log[6].Dot, 4), new(Log[8].Dot, 5), new(Log[9].Dot, 6),
            ],
        });
        await ReopenAsync();
        var record = await LoadAsync();
        Check.Equal(lost, Check.Single(record.Logs).Lost);
        Check.Equal(
            new long[] { 2, 5, 6, 8 }.Select(
                seq => new OutOfOrderEntry(Log[seq].Dot, Log[seq].Id, Log[seq].Header.Prev)),
            record.Islands.OrderBy(i => i.Dot.Seq));
    }

    public async Task What_turns_up_late_is_read_as_late()
    {
        await CommitAsync(Log.Batch(Log[2]) with
        {
            Logs = [Log.Record(2, 2) with { Lost = IntervalSet.UpTo(1) }],
            Placements = [new(Log[2].Dot, 1)],
        });
        await CommitAsync(Log.Batch(Log[1]) with
        {
            Logs = [Log.Record(2, 2)],
            Placements = [new(Log[1].Dot, 2) { IsLate = true }],
        });
        await VerifyAsync();
        await ReopenAsync();
        await LoadAsync();
        await VerifyAsync();

        async Task VerifyAsync() => Check.Equal(
            [(2, false), (1, true)],
            (await Store.ReadDeliveredAsync(Id, 0, 9, AnyBytes, Go))
                .Select(d => (d.Entry.Header.Seq, d.IsLate)));
    }

    public async Task What_is_accounted_for_is_what_is_stored_after_10_000_changes()
    {
        var random = new Random(12);
        TestLog[] logs = [Log, new(Topic, 2), new(Topic, 3)];
        var (heads, floors) = (new long[3], new long[] { 1, 1, 1 });
        for (var i = 0; i < 10_000;)
        {
            var at = random.Next(logs.Length);
            var log = logs[at];
            log.PayloadBytes = random.Next(120);
            var (first, count) = (heads[at] + 1, random.Next(1, 40));
            heads[at] += count;
            var commit = log.Append(first, heads[at]);
            i += count;
            if (random.Next(4) == 0)
            {
                var erasure = ErasureOf(log[random.NextInt64(floors[at], heads[at] + 1)], by: 9);
                commit = commit with { Erasures = [erasure], Erased = [erasure] };
                i++;
            }

            if (heads[at] >= floors[at] + 2048 && random.Next(3) == 0)
            {
                floors[at] = (floors[at] / 1024 * 1024) + 1024;
                i++;
            }

            await CommitAsync(commit with
            {
                Logs = [log.Record(heads[at]) with
                {
                    Floor = floors[at],
                    FloorMax = floors[at],
                }],
            });
        }

        Check.True(floors.All(floor => floor > 1));
        await VerifyAsync();
        await ReopenAsync();
        await LoadAsync();
        await VerifyAsync();

        async Task VerifyAsync()
        {
            var survey = await Store.SurveyAsync(Id, Go);
            var (entries, bytes) = (0L, 0L);
            foreach (var log in logs)
            {
                var stored = await Store.ReadAsync(
                    Id, log.Id, new(1, Dot.SeqMax), int.MaxValue, AnyBytes, Go);
                (entries, bytes) = (entries + stored.Length, bytes + stored.Sum(e => e.Size));
                Check.Equal(stored.Sum(e => (long)e.Size),
                    survey.Where(s => s.Log == log.Id).Sum(s => s.Bytes));
            }

            var statistics = await Store.StatisticsAsync(Id, Go);
            Check.Equal((entries, bytes), (statistics.Entries, statistics.Bytes));
            Check.Equal((entries, bytes), (survey.Sum(s => s.Entries), survey.Sum(s => s.Bytes)));
        }
    }
}
