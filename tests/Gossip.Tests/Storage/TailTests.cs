using System.Collections.Immutable;
using System.Reflection;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;
using Microsoft.Data.Sqlite;

namespace Gossip.Tests.Storage;

/// <summary>Commits that are durable in the tail, but not in the other tables yet.</summary>
[Row("E2")]
public sealed class TailTests : SqliteTestBase
{
    private const int FrameBytes = 4096 + 24;

    [Fact]
    public async Task A_small_commit_writes_little_more_than_one_page_also_when_it_is_read()
    {
        const int Commits = 1000;
        Log.PayloadBytes = 256;
        await using var store = await OpenAsync();

        // The first round creates the rows of the tail.
        await store.CommitAsync(Log.Append(1, 1, 1), 1, Go);
        for (var seq = 2; seq < Commits; seq += 7)
        {
            await store.CommitAsync(Log.Append(seq, seq + 6, seq), 1, Go);
        }

        var first = (await store.LoadAsync(Topic, 1, Go)).Position + 1;
        await ExecuteAsync(store, "PRAGMA wal_checkpoint(TRUNCATE); PRAGMA wal_autocheckpoint=0");
        for (var seq = first; seq < first + 200; seq++)
        {
            Assert.Null(await store.FindKeyAsync(Log.Topic, new($"key-{seq}"), Go));
            await store.CommitAsync(Keyed(Log.Append(seq, seq, seq)), 1, Go);
            Assert.NotNull(await store.FindKeyAsync(Log.Topic, new($"key-{seq}"), Go));
            Assert.Empty(await store.ReadDeliveredAsync(Log.Topic, seq, 9, 9999, Go));
            Assert.Single(await store.ReadAsync(Log.Topic, Log.Id, new(seq, seq), 9, 9999, Go));
            Assert.Single(await store.ReadHeadersAsync(Log.Topic, Log.Id, new(1, 1), 9, Go));
        }

        Assert.Equal(first + 199, (await store.StatisticsAsync(Log.Topic, Go)).Entries);
        Assert.InRange(new FileInfo(DbFile + "-wal").Length / FrameBytes, 200, 320);
    }

    [Fact]
    public async Task Only_commits_in_quick_succession_are_merged_before_the_tail_is_full()
    {
        await using var store = await FilledAsync(1);
        await AppendAsync(2, 200, millisecondsApart: 1000);
        await store.Writer.TryWriteAsync(Go);
        Assert.Equal(1L, CountRows());

        await AppendAsync(201, 328, millisecondsApart: 5);

        await Cluster.UntilAsync(
            () => Task.FromResult(CountRows() is 328L), () => "The tail was not merged.");

        async Task AppendAsync(int first, int last, long millisecondsApart)
        {
            for (var seq = first; seq <= last; seq++)
            {
                var arrived = (10_000L * first) + (seq * millisecondsApart);
                var commit = Log.Append(seq, seq, seq) with { Arrived = arrived };
                await store.CommitAsync(commit, 1, Go);
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Slow]
    public async Task Reads_and_crashes_show_what_a_store_without_a_tail_shows(int seed)
    {
        var random = new Random(seed);
        TopicName[] topics = [Topic, new("other")];
        TestLog[] logs = [Log, new(Topic, 2), new(topics[1], 1)];
        var (heads, positions) = (new long[logs.Length], new Dictionary<TopicId, long>());
        await using var store = await OpenAsync();
        await using var model = new MemoryStore();
        await BothAsync(s => s.JoinAsync(topics[0], null, Go));
        await BothAsync(s => s.JoinAsync(topics[1], null, Go));
        var crashes = new Queue<int>([133, 253, 373]);
        for (var step = 1; step <= 400; step++)
        {
            // Two topics commit at the same time, and may share a transaction.
            TopicCommit[] commits = [Next(random.Next(2), step), Next(2, step)];
            await BothAsync(s => Task.WhenAll(commits.Select(c => s.CommitAsync(c, 1, Go))));

            // In the second half, reads are too recent to merge, so the tail fills up.
            var (at, back) = (random.Next(logs.Length), random.Next(step < 200 ? 6 : 1));
            var (log, seq) = (logs[at], Math.Max(1, heads[at] - back));
            var (slots, max) = (new SeqRange(seq, seq + random.Next(4)), random.Next(1, 4));
            var after = Math.Max(0, positions.GetValueOrDefault(log.Topic) - back);
            await SameAsync(store, s => s.ReadAsync(log.Topic, log.Id, slots, max, 900, Go));
            await SameAsync(store, s => s.ReadHeadersAsync(log.Topic, log.Id, slots, max, Go));
            Assert.Equal(
                await model.FindKeyAsync(log.Topic, new($"key-{after}"), Go),
                await store.FindKeyAsync(log.Topic, new($"key-{after}"), Go));
            await SameAsync(store, s => s.ReadDeliveredAsync(log.Topic, after, 1, 900, Go));

            // When the tail is merged depends on which commits shared a transaction.
            if (crashes.TryPeek(out var due) && step >= due
                && (step < 200 || store.Writer.Tail.MayHold(topic: null)))
            {
                crashes.Dequeue();
                await using var crashed = await OpenAsync(Copy($"crash-{step}"));
                await CompareAllAsync(crashed);
            }
        }

        Assert.Empty(crashes);
        await CompareAllAsync(store);

        TopicCommit Next(int at, int step)
        {
            var (log, count) = (logs[at], random.Next(1, 3));
            log.PayloadBytes = random.Next(8) == 0 ? random.Next(3000, 6000) : random.Next(1, 900);
            var last = positions[log.Topic] = positions.GetValueOrDefault(log.Topic) + count;
            var commit = log.Append(heads[at] + 1, heads[at] += count, last - count + 1);

            // With the first seed, commits arrive so quickly that the tail is merged early.
            var arrived = seed == 1 ? step : 1000 * step;
            return (random.Next(2) == 0 ? Keyed(commit) : commit) with { Arrived = arrived };
        }

        Task BothAsync(Func<IEntryStore, Task> work) => Task.WhenAll(work(model), work(store));

        async Task SameAsync<T>(IEntryStore tested, Func<IEntryStore, Task<ImmutableArray<T>>> read)
            => Assert.Equal<T>((await read(model)).ToList(), (await read(tested)).ToList());

        async Task CompareAllAsync(IEntryStore tested)
        {
            foreach (var topic in topics)
            {
                var id = TopicId.OfPublic(topic);
                await SameAsync(tested, s => s.ReadDeliveredAsync(id, 0, 9999, int.MaxValue, Go));
                await SameAsync(tested, async s => (await s.LoadAsync(topic, 1, Go)).Logs);
                await SameAsync(tested, async s => (await s.SurveyAsync(id, Go))
                    .OrderBy(segment => segment.Log).ToImmutableArray());
                Assert.Equal(
                    await model.StatisticsAsync(id, Go), await tested.StatisticsAsync(id, Go));
                for (var position = positions[id]; position > positions[id] - 30; position--)
                {
                    Assert.Equal(
                        await model.FindKeyAsync(id, new($"key-{position}"), Go),
                        await tested.FindKeyAsync(id, new($"key-{position}"), Go));
                }
            }
        }
    }

    [Fact]
    public async Task A_commit_that_the_tables_would_refuse_is_refused_at_once()
    {
        await using var store = await FilledAsync(5);
        await store.LoadAsync(Topic, 1, Go);
        await store.CommitAsync(Keyed(Log.Append(6, 6, 6)), 1, Go);
        var next = Keyed(Log.Append(7, 7, 7));
        await RefusedAsync(next with { Keys = [next.Keys[0] with { Key = new("key-6") }] });
        foreach (var bad in new[]
        {
            next with { Keys = [next.Keys[0] with { Key = new("key-5") }] },
            next with { Keys = [next.Keys[0], next.Keys[0]] },
            Log.Append(6, 6, 7),
            Log.Append(7, 7, 6),
        })
        {
            await RefusedAsync(bad);
        }

        await store.CommitAsync(Log.Batch(Log[7]), 1, Go);
        await RefusedAsync(next);
        Assert.Equal(7, (await store.StatisticsAsync(Log.Topic, Go)).Entries);

        async Task RefusedAsync(TopicCommit commit)
        {
            // Empty commits end the pause after a short merge, so that the tail is asked.
            for (var i = 0; i < 9; i++)
            {
                await store.CommitAsync(Log.Batch(), 1, Go);
            }

            await Assert.ThrowsAsync<InvariantException>(() => store.CommitAsync(commit, 1, Go));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_message_ids_use_the_tail_and_copies_are_found(bool isFirstMerged)
    {
        await using var store = await FilledAsync(5);
        IMessageIdStore ids = store;
        await PublishAsync(6, "a");
        await PublishAsync(7, "b");
        Assert.Empty(await FindAsync("c"));
        Assert.Empty(await CopiesAsync());
        Assert.Equal(1L, CountRows());
        if (isFirstMerged)
        {
            Assert.Equal(7, Assert.Single(await FindAsync("b")).Receipt.Position);
        }

        await PublishAsync(8, "a");
        Assert.Equal([6, 8], (await CopiesAsync()).Select(copies => copies.Key.Seq).Order());
        await PublishAsync(9, "c", "c");
        Assert.Equal(4, (await CopiesAsync()).Count);

        Task PublishAsync(long seq, params string[] messageIds)
        {
            Log.Add(
                [.. messageIds.Select(id => new Payload(
                    new byte[1], [new(Payload.MessageIdHeader, id)]))],
                2000);
            return store.CommitAsync(Log.Append(seq, seq, seq), 1, Go);
        }

        async Task<IdentifiedMessage[]> FindAsync(string id) => Assert.Single(await ids
            .FindIdsAsync(Log.Topic, [IdentifiedMessage.HashOf(Log.Topic, id)], _ => true, Go));

        Task<ILookup<MessageSlot, IdentifiedMessage>> CopiesAsync() =>
            ids.FindCopiesAsync(Log.Topic, Log.Id, new(1, 9), (_, _) => true, Go);
    }

    /// <summary>
    /// The tail would drop a property that <c>TailAdmission</c> does not know. Only the commits of
    /// memory topics use <c>DiskPart</c>, <c>Elapsed</c> and <c>Forgotten</c>, and they never reach
    /// it.
    /// </summary>
    [Fact]
    public void The_tail_knows_every_property_of_a_commit() => Assert.Equal(
        "Ages Arrived DeletedHeads DiskPart Elapsed Entries EqualityContract Erased Erasures "
        + "ErasuresDropped Floors Forgotten IsOwn IsRevision Keys LastMissed Logs NewSubscription "
        + "Number OnlyFollows OwnIncarnation PartlyErased Placements Policies PositionGap "
        + "RecoveredKeys Restored Revised Tombstones Topic Unconfirmed",
        string.Join(' ', typeof(TopicCommit)
            .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Select(property => property.Name).Order(StringComparer.Ordinal)));

    [Fact]
    public async Task Statistics_verification_and_a_backup_include_the_tail()
    {
        await using var store = await FilledAsync(20);
        var counted = Assert.Single(GossipStoreFile.Count(Directory)).Statistics;
        Assert.Equal(new(20, 0, null), GossipStoreFile.Verify(Directory, null, Go));
        GossipBackup.Write(Directory, InDirectory("backup.zip"), null, Go);
        Assert.Equal(await store.StatisticsAsync(Log.Topic, Go), counted);

        GossipBackup.Restore(InDirectory("backup.zip"), InDirectory("restored"), null, Go);
        await using var restored = await OpenAsync(InDirectory("restored"));
        Assert.Equal(counted, await restored.StatisticsAsync(Log.Topic, Go));
        var record = await restored.LoadAsync(Topic, 1, Go);
        Assert.Equal(21, Assert.Single(record.PositionGaps).First);
    }

    [Theory]
    [InlineData("UPDATE tail SET records = CAST(x'ff' || substr(records, 2) AS BLOB)")]
    [InlineData("UPDATE tail SET records = zeroblob(4000)")]
    public async Task A_start_and_a_repair_both_save_the_intact_rest_of_a_damaged_tail(
        string damage)
    {
        string[] copies;
        await using (var store = await FilledAsync(40))
        {
            copies = [Copy("started"), Copy("repaired")];
        }

        Array.ForEach(copies, copy => Edit(copy, $"{damage} WHERE number = 2"));
        Assert.NotNull(GossipStoreFile.Verify(copies[0], null, Go).Problem);
        var repair = GossipStoreFile.Repair(copies[1], force: false, null, Go);
        Assert.InRange(repair.Missing, 1, 12);
        Assert.Equal(40, repair.Entries + repair.Missing);
        foreach (var copy in copies)
        {
            await using var store = await OpenAsync(copy);
            var topic = await store.LoadAsync(Topic, 1, Go);
            var log = Assert.Single(topic.Logs);
            Assert.Equal((40, 40, repair.Missing), (log.Head, log.Delivered, log.Lost.Slots));
            Assert.Equal(41, Assert.Single(topic.PositionGaps).First);
            Assert.Equal(new(repair.Entries, 0, null), GossipStoreFile.Verify(copy, null, Go));
        }
    }

    [Fact]
    public async Task Damage_in_the_tail_of_a_closed_store_counts_as_a_possible_loss_once()
    {
        await (await FilledAsync(5)).DisposeAsync();
        Edit("UPDATE tail SET records = CAST(zeroblob(3999) || x'01' AS BLOB)");
        await using var store = await OpenAsync();

        Assert.Contains("newest commits", store.MovedReason, StringComparison.Ordinal);
        Assert.True(store.ShowsLoss);
        Assert.Equal(new(5, 0, null), GossipStoreFile.Verify(Directory, null, Go));
    }

    [Fact]
    public async Task Topic_actors_begin_again_if_the_last_entry_of_a_log_is_lost()
    {
        string[] copies;
        await using (var store = await OpenAsync())
        {
            // Each of these entries gets a row of its own.
            var other = new TestLog(Topic, 2) { PayloadBytes = Log.PayloadBytes = 2500 };
            await store.CommitAsync(Log.Append(1, 1, 1), 1, Go);
            await store.CommitAsync(other.Append(1, 1, 2), 1, Go);
            await store.CommitAsync(other.Append(2, 2, 3), 1, Go);
            await store.CommitAsync(Log.Append(2, 2, 4), 1, Go);
            copies = [Copy("started"), Copy("repaired")];
        }

        Array.ForEach(copies, copy => Edit(copy, "DELETE FROM tail WHERE number = 1"));
        GossipStoreFile.Repair(copies[1], force: false, null, Go);
        foreach (var copy in copies)
        {
            await using var store = await OpenAsync(copy);
            var page = await store.ReadDeliveredAsync(Log.Topic, 0, 9, int.MaxValue, Go);
            Assert.Equal([1L, 2, 4], page.Select(entry => entry.Position));
            Assert.Equal(1, (await store.HistoryAsync(Log.Topic, Go)).TakenBack);
        }
    }

    [Fact]
    public async Task A_start_does_not_drop_an_intact_commit_that_the_tables_refuse()
    {
        await using var store = await FilledAsync(5);
        var copy = Copy("damaged");
        Edit(copy, "UPDATE topics SET position = 3");

        var failure = await OpeningFailsAsync(StoreFault.Corrupt, copy);
        Assert.Contains("store repair", failure.Message, StringComparison.Ordinal);
        Assert.Equal(5, GossipStoreFile.Verify(copy, null, Go).Entries);
    }

    [Fact]
    public async Task A_merge_that_meets_a_full_disk_loses_nothing()
    {
        await using var store = await FilledAsync(40);
        await LimitPagesAsync(1);
        var next = Log.Append(41, 41, 41) with { OwnIncarnation = 1 };
        var failure = await Assert.ThrowsAsync<StoreException>(
            () => store.CommitAsync(next, 1, Go));
        Assert.Equal(StoreFault.Full, failure.Fault);
        await using (var crashed = await OpenAsync(Copy("crashed")))
        {
            Assert.Equal(40, (await crashed.StatisticsAsync(Log.Topic, Go)).Entries);
        }

        await LimitPagesAsync(int.MaxValue);
        await store.CommitAsync(Log.Append(41, 41, 41), 1, Go);
        Assert.Equal(new(41, 0, null), GossipStoreFile.Verify(Directory, null, Go));

        Task LimitPagesAsync(int pages) => store.Writer.WithAsync(
            (session, _) => session.Scalar($"PRAGMA max_page_count={pages}"), _ => false, Go);
    }

    [Fact]
    public async Task The_tail_can_be_read_while_it_cannot_be_merged()
    {
        await using var store = await FilledAsync(5);
        File.Move(InDirectory("gossip.epoch"), InDirectory("moved"));

        Assert.Equal(5, (await store.StatisticsAsync(Log.Topic, Go)).Entries);
        Assert.Equal(5, (await store.LoadAsync(Topic, 1, Go)).Position);
        Assert.NotNull(await store.FindAsync(Log[5].Id, Go));
        Assert.NotNull(store.Fault);
        Assert.Equal(1L, CountRows());

        File.Move(InDirectory("moved"), InDirectory("gossip.epoch"));
        await store.CommitAsync(Log.Append(6, 6, 6), 1, Go);
        Assert.Equal(6, (await store.StatisticsAsync(Log.Topic, Go)).Entries);
    }

    [Theory]
    [InlineData(13, false)] // The disk is full, so the commit is rolled back.
    [InlineData(10, false)]
    [InlineData(10, true)]
    public async Task After_a_failed_commit_the_store_shows_what_the_file_has(
        int error, bool isWritten)
    {
        await using var store = await FilledAsync(5);
        store.Writer.Committing = commit =>
        {
            if (isWritten)
            {
                commit();
            }

            throw new SqliteException("failed", error);
        };
        await Assert.ThrowsAsync<StoreException>(
            () => store.CommitAsync(Keyed(Log.Append(6, 6, 6)), 1, Go));
        store.Writer.Committing = commit => commit();

        Assert.Equal(isWritten, await store.FindKeyAsync(Log.Topic, new("key-6"), Go) is not null);
        for (var seq = isWritten ? 7 : 6; seq <= 9; seq++)
        {
            await store.CommitAsync(Log.Append(seq, seq, seq), 1, Go);
        }

        await using var crashed = await OpenAsync(Copy("crashed"));
        Assert.Equal(9, (await crashed.StatisticsAsync(Log.Topic, Go)).Entries);
    }

    [Fact]
    public async Task An_erased_message_leaves_no_copy_in_the_tail()
    {
        var secret = "a secret that is erased while it is in the tail"u8.ToArray();
        await using (var store = await FilledAsync(5))
        {
            var entry = Log.Add([new Payload(secret)], 2000);

            // The table outgrows its first page, so SQLite moves the row with the secret.
            for (var seq = 6; seq < 40; seq++)
            {
                await store.CommitAsync(Log.Append(seq, seq, seq), 1, Go);
            }

            Assert.Equal(1L, CountRows());
            var erasure = new Erasure(entry.Dot, entry.Id, Log.Id.Author, new byte[64]);
            await store.CommitAsync(Log.Batch() with { Erased = [erasure] }, 1, Go);
            var read = await store.ReadAsync(Log.Topic, Log.Id, new(6, 6), 1, 1, Go);
            Assert.True(Assert.Single(read).IsErased);
        }

        Assert.Equal(-1, (await File.ReadAllBytesAsync(DbFile, Go)).AsSpan().IndexOf(secret));
    }

    [Fact]
    public async Task Ids_are_found_in_every_run_of_rows()
    {
        await FillAsync(9);
        Edit("UPDATE entries SET number = number * number * 3000");
        await using var store = await OpenAsync();
        foreach (var entry in Log.Range(1, 9))
        {
            Assert.Equal(entry, await store.FindAsync(entry.Id, Go));
        }

        EntryId[] ids = [.. Log.Range(1, 9).Select(entry => entry.Id).Order()];
        var found = await store.LocateAsync(ids[1], ids[8], 6, Go);
        Assert.Equal(ids[1..7], found.Select(entry => entry.Id));
        Assert.Null(await store.FindAsync(Log[10].Id, Go));
    }

    /// <summary>Adds a key for the last entry, named after its position.</summary>
    private static TopicCommit Keyed(TopicCommit commit)
    {
        var (entry, position) = (commit.Entries[^1], commit.Placements[^1].Position);
        var publish = new StoredPublish(entry.Id, entry.Dot, 0, 1, position)
        {
            Content = position % 2 == 0 ? entry.Header.PayloadHash : null,
        };
        return commit with { Keys = [new(new($"key-{position}"), publish)] };
    }

    /// <summary>Opens a store whose entries, except for the first, are in the tail.</summary>
    private async Task<SqliteStore> FilledAsync(int last)
    {
        var store = await OpenAsync();
        for (var seq = 1; seq <= last; seq++)
        {
            await store.CommitAsync(Keyed(Log.Append(seq, seq, seq)), 1, Go);
        }

        Assert.Equal(1L, CountRows());
        return store;
    }

    private static void Edit(string directory, string sql)
    {
        using var session = SqliteSession.OpenWriter(GossipStoreFile.In(directory));
        session.Execute(sql);
    }

    private object? CountRows()
    {
        using var session = SqliteSession.OpenReader(DbFile);
        return session.Scalar("SELECT count(*) FROM entries");
    }

    /// <summary>Copies the files as a crash would leave them.</summary>
    private string Copy(string name)
    {
        var target = System.IO.Directory.CreateDirectory(InDirectory(name)).FullName;
        foreach (var file in new[] { DbFile, DbFile + "-wal" })
        {
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }

        return target;
    }
}
