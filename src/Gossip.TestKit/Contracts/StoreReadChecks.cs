using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks paging, searching, statistics and concurrent callers.</summary>
internal sealed class StoreReadChecks : StoreChecks
{
    public async Task What_is_read_is_what_was_written_byte_for_byte()
    {
        await CommitAsync(Log.Append(1, 1));
        var read = Check.Single(await Store.ReadAsync(Id, Log.Id, new(1, 1), 1, 0, Go));
        var header = Check.Single(await Store.ReadHeadersAsync(Id, Log.Id, new(1, 1), 1, Go));
        var found = await Store.FindAsync(Log[1].Id, Go);
        foreach (var signed in new[] { read.SignedHeader, header, found!.SignedHeader })
        {
            Check.Equal(Log[1].Id, signed.Id);
            Check.Equal(Log[1].SignedHeader.HeaderBytes.ToArray(), signed.HeaderBytes.ToArray());
            Check.Equal(Log[1].SignedHeader.Signature.ToArray(), signed.Signature.ToArray());
            Check.Equal(Log[1].Dot, signed.Header.Dot);
        }

        Check.Equal(Log[1].PayloadList.ToArray(), read.PayloadList.ToArray());
        Check.Equal(Log[1].PayloadList.ToArray(), found.PayloadList.ToArray());
    }

    public async Task Entries_are_located_by_the_beginning_of_their_id()
    {
        await CommitAsync(Log.Append(1, 3));
        var all = await Store.LocateAsync(
            EntryId.None, new(new Hash(~0UL, ~0UL, ~0UL, ~0UL)), 9, Go);
        Check.Equal(new[] { Log[1].Id, Log[2].Id, Log[3].Id }.Order(), all.Select(e => e.Id));

        var one = Check.Single(await Store.LocateAsync(Log[2].Id, Log[2].Id, 9, Go));
        Check.Equal((Id, Log[2].Dot), (one.Topic, one.Dot));
        Check.Equal(2, (await Store.LocateAsync(all[0].Id, all[2].Id, 2, Go)).Length);
    }

    public async Task A_page_ends_at_its_entries_and_at_its_bytes_but_the_first_travels_alone()
    {
        await CommitAsync(Log.Append(1, 5, position: 1));
        var two = Log[1].Size + Log[2].Size;
        await ExpectAsync(entriesMax: 3, bytesMax: 100_000, 1, 2, 3);
        await ExpectAsync(entriesMax: 9, bytesMax: two, 1, 2);
        await ExpectAsync(entriesMax: 9, bytesMax: two - 1, 1);
        await ExpectAsync(entriesMax: 9, bytesMax: 1, 1);
        await ExpectAsync(entriesMax: 0, bytesMax: 100_000);
        Check.Equal([4L, 5], await PositionsAsync(3));
        Check.Equal(
            [2L, 3],
            (await Store.ReadHeadersAsync(Id, Log.Id, new(2, 9), 2, Go))
            .Select(h => h.Header.Seq));

        async Task ExpectAsync(int entriesMax, int bytesMax, params long[] slots)
        {
            var read = await Store.ReadAsync(Id, Log.Id, new(1, 9), entriesMax, bytesMax, Go);
            Check.Equal(slots, read.Select(e => e.Header.Seq));
            var delivered = await Store.ReadDeliveredAsync(Id, 0, entriesMax, bytesMax, Go);
            Check.Equal(slots, delivered.Select(d => d.Position));
        }
    }

    public async Task Slots_that_are_not_held_are_passed_over()
    {
        await CommitAsync(Log.Append(1, 2));
        await CommitAsync(Log.Batch(Log[9], Log[4]));
        var read = await Store.ReadAsync(Id, Log.Id, new(2, 9), 9, 100_000, Go);
        Check.Equal([2L, 4, 9], read.Select(e => e.Header.Seq));
        Check.Empty(await Store.ReadHeadersAsync(Id, Log.Id, new(5, 8), 9, Go));
        Check.Empty(await Store.ReadAsync(
            TopicId.OfPublic(new("elsewhere")), Log.Id, new(1, 9), 9, 9999, Go));
    }

    public async Task Entries_of_a_range_are_counted_disputed_or_not()
    {
        var other = new TestLog(Topic, 2);
        await CommitAsync(Log.Append(1, 5));
        await CommitAsync(other.Append(1, 2));
        await CommitAsync(Log.Batch() with { Logs = [Log.Record(2, 2, Log.ClosedAt(3))] });
        Check.Equal(3, await Store.CountAsync(Id, Log.Id, new(3, Dot.SeqMax), Go));
        Check.Equal(2, await Store.CountAsync(Id, Log.Id, new(1, 2), Go));
        Check.Equal(0, await Store.CountAsync(Id, Log.Id, new(6, 9), Go));
        Check.Equal(0, await Store.CountAsync(
            TopicId.OfPublic(new("elsewhere")), Log.Id, new(1, 9), Go));
    }

    public async Task Delivery_is_read_in_the_order_of_positions_across_logs()
    {
        var other = new TestLog(Topic, 2);
        await CommitAsync(Log.Append(1, 3));
        await CommitAsync(other.Append(1, 2) with
        {
            Placements =
            [
                new(other[1].Dot, 1), new(Log[1].Dot, 2), new(Log[2].Dot, 3),
                new(other[2].Dot, 4),
            ],
        });
        var page = await Store.ReadDeliveredAsync(Id, 0, 9, 100_000, Go);
        Check.Equal(
            [other[1].Id, Log[1].Id, Log[2].Id, other[2].Id], page.Select(d => d.Entry.Id));
        await Check.ThrowsAsync<InvariantException>(
            () => CommitAsync(Log.Batch() with { Placements = [new(Log[1].Dot, 5)] }));
    }

    public async Task Statistics_equal_a_full_recount_after_ten_thousand_random_changes()
    {
        var random = new Random(20_261);
        var logs = Enumerable.Range(1, 6).Select(n => new TestLog(Topic, (byte)n)).ToArray();
        var model = logs.Select(log => new LogModel(log)).ToArray();
        long position = 0;
        for (var i = 0; i < 2_000; i++)
        {
            // Five logs a commit: it is the commits that take time.
            random.Shuffle(model);
            var commit = logs[0].Batch();
            foreach (var changed in model.Take(5))
            {
                var change = changed.Change(random, ref position);
                commit = commit with
                {
                    Entries = [.. commit.Entries, .. change.Entries],
                    Logs = [.. commit.Logs, .. change.Logs],
                    Placements = [.. commit.Placements, .. change.Placements],
                };
            }

            await CommitAsync(commit);
        }

        Array.Sort(model, (a, b) => a.Record.Log.CompareTo(b.Record.Log));

        await ReopenAsync();
        var held = model.SelectMany(m => m.Undisputed).ToList();
        var counted = await Store.StatisticsAsync(Id, Go);
        Check.Equal(
            new StoreStatistics(
                held.Count,
                held.Sum(e => (long)e.Header.PayloadCount),
                held.Sum(e => (long)e.Size),
                held.Select(e => e.Header.Log).Distinct().Count(),
                held.Min(e => e.Header.Time),
                held.Max(e => e.Header.Time)),
            counted);
        var record = await LoadAsync();
        Check.Equal(model.Select(m => m.Record), record.Logs.AsEnumerable());
        Check.Equal(
            model.SelectMany(m => m.Islands), record.Islands.Select(i => i.Dot));
        Check.Equal(
            model.SelectMany(m => m.Positions).Order(), await PositionsAsync(0));
        Check.True(model.Any(m => m.Record.Closure is not null));
    }

    public async Task Sixteen_callers_commit_at_once_while_others_read()
    {
        var logs = Enumerable.Range(1, 16).Select(n => new TestLog(Topic, (byte)n)).ToArray();
        using var done = new CancellationTokenSource();
        var wrong = new ConcurrentQueue<string>();
        var readers = logs.Take(3).Select(log => Task.Run(() => ReadAsync(log))).ToList();
        await Task.WhenAll(logs.Select(log => Task.Run(async () =>
        {
            for (var seq = 1; seq <= 30; seq++)
            {
                await CommitAsync(log.Append(seq, seq));
                var last = await Store.ReadHeadersAsync(Id, log.Id, new(seq, seq), 1, Go);
                Check.Single(last);
            }
        })));
        await done.CancelAsync();
        await Task.WhenAll(readers);
        Check.Empty(wrong);
        Check.Equal(480, (await Store.StatisticsAsync(Id, Go)).Entries);
        Check.Equal(Enumerable.Repeat(30L, 16), (await LoadAsync()).Logs.Select(log => log.Head));

        async Task ReadAsync(TestLog log)
        {
            while (!done.IsCancellationRequested)
            {
                var page = await Store.ReadHeadersAsync(Id, log.Id, new(1, 99), 99, Go);
                if (page.Select((h, i) => h.Header.Seq == i + 1).Contains(false))
                {
                    wrong.Enqueue($"{log.Id}: a hole among {page.Length}");
                }
            }
        }
    }
}
