using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Storage;

/// <summary>Large payloads, which lie beside the database and must stay in step with it.</summary>
public sealed class PayloadFilesTests : SqliteTestBase
{
    private const int Large = 200_000;

    public PayloadFilesTests() => Log.PayloadBytes = Large;

    private SegmentFile First => new(SegmentFile.FolderOf(DbFile), 1, 0);

    /// <summary>How many payloads the first file holds, told by the byte that fills them.</summary>
    private int Held => File.ReadAllBytes(First.Path).AsSpan().Count((byte)7) / Large;

    [Fact]
    public async Task They_are_written_once_and_counted_with_the_store()
    {
        await FillAsync(5);

        Assert.Equal(5, Held);
        Assert.InRange(GossipStoreFile.BytesIn(Directory), 5 * Large, 6 * Large);
        Assert.Equal(new(5, 0, null), GossipStoreFile.Verify(Directory, null, Go));
    }

    [Fact]
    public async Task The_rest_of_a_block_holds_nothing_of_a_longer_list_before()
    {
        await FillAsync(1);
        await using var store = await OpenAsync();
        await store.CommitAsync(Log.Append(2, 2, 2), 1, Go);
        Log.PayloadBytes = Large - 1000;
        await store.CommitAsync(Log.Append(3, 3, 3), 1, Go);

        Assert.Equal(3 * Large - 1000, File.ReadAllBytes(First.Path).AsSpan().Count((byte)7));
        await AssertReadsAsync(store, 1, 3);
    }

    /// <summary>A start within a block stands in for a disk with larger blocks.</summary>
    [Fact]
    public void A_direct_write_that_the_system_refuses_goes_through_the_page_cache()
    {
        var path = InDirectory("blocks");
        using (var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write))
        {
            new DirectWriter().Write(file, [1, 2, 3], start: 1);
        }

        Assert.Equal([0, 1, 2, 3, 0], File.ReadAllBytes(path)[..5]);
    }

    [Fact]
    public async Task What_a_crash_left_uncommitted_is_removed_at_the_next_opening()
    {
        await FillAsync(2);
        var unknown = First with { Log = 9 };
        await File.AppendAllBytesAsync(First.Path, Log[3].PayloadList, Go);
        await File.AppendAllBytesAsync(unknown.Path, Log[3].PayloadList, Go);

        await using var store = await OpenAsync();

        Assert.Equal((2, false), (Held, File.Exists(unknown.Path)));
        await AssertReadsAsync(store, 1, 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_is_rolled_back_is_removed(bool isDiskFull)
    {
        await FillAsync(1);
        await using var store = await OpenAsync();
        store.Writer.Committing = isDiskFull ? _ => throw new IOException("full", 28) : c => c();

        var failure = await Record.ExceptionAsync(
            () => store.CommitAsync(Log.Batch(Log[2], Log[isDiskFull ? 3 : 1]), 1, Go));
        await SettleAsync(store);

        Assert.True(isDiskFull
            ? failure is StoreException { Fault: StoreFault.Full, OutcomeUnknown: false }
            : failure is InvariantException);
        Assert.Equal(1, Held);
        store.Writer.Committing = commit => commit();
        await store.CommitAsync(Log.Append(2, 3, 2), 1, Go);
        Assert.Equal(3, Held);
        await AssertReadsAsync(store, 1, 3);
    }

    [Fact]
    public async Task A_file_that_cannot_be_written_fails_the_commit_and_is_reported()
    {
        await using var store = await OpenAsync();
        System.IO.Directory.CreateDirectory(First.Path);

        await Assert.ThrowsAsync<StoreException>(() => store.CommitAsync(Log.Append(1, 1), 1, Go));

        Assert.Contains(First.Path, store.Fault, StringComparison.Ordinal);
        Assert.Null(await store.FindAsync(Log[1].Id, Go));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_erasure_waits_for_readers_of_the_state_before(bool restarts)
    {
        await FillAsync(3);
        await using var store = await OpenAsync();
        using (var reader = SqliteSession.OpenReadOnly(DbFile))
        {
            reader.Begin(writes: false);
            SqlQueries.Topics(reader);
            await EraseAsync(store, 2);
            await (restarts ? store.DisposeAsync().AsTask() : Task.CompletedTask);

            Assert.False(SqlQueries.Find(reader, Log[2].Id)!.IsErased);
        }

        await using var running = restarts ? await OpenAsync() : store;
        await SettleAsync(running);
        Assert.Equal(2, Held);
        await AssertReadsAsync(running, 1, 1);
        await AssertReadsAsync(running, 3, 3);
    }

    [Fact]
    public async Task Retention_deletes_the_file_of_a_segment()
    {
        await FillAsync(2);
        await using var store = await OpenAsync();
        Log.PayloadBytes = 1;
        await store.CommitAsync(Log.Append(3, 1023, 3), 1, Go);
        Log.PayloadBytes = Large;
        await store.CommitAsync(Log.Append(1024, 1025, 1024), 1, Go);

        var trimmed = Log.Record(1025, 1025) with { Floor = 1024, FloorMax = 1024 };
        await store.CommitAsync(Log.Batch() with { Logs = [trimmed] }, 1, Go);
        await SettleAsync(store);

        Assert.Equal([First with { Segment = 1 }], SegmentFile.AllIn(First.Folder));
        await AssertReadsAsync(store, 1024, 1025);
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("cut")]
    [InlineData("gone")]
    [InlineData("misplaced")]
    public async Task Damage_is_named_and_mended_and_writing_goes_on(string damage)
    {
        await FillAsync(2);
        Damage(damage);
        await using var store = await OpenAsync();
        await store.CommitAsync(Log.Append(3, 4, 3), 1, Go);

        var failure = await Assert.ThrowsAsync<StoreException>(
            () => store.FindAsync(Log[2].Id, Go));
        await store.RestoreAsync(Log[2], Go);

        Assert.Equal(Log[2].Dot, failure.Entry?.Dot);
        await AssertReadsAsync(store, 2, 4);
        await EraseAsync(store, 2);
        await AssertReadsAsync(store, 3, 4);
    }

    [Fact]
    public async Task A_backup_has_them_all_also_one_that_is_erased_meanwhile()
    {
        await FillAsync(3);
        Edit("INSERT INTO meta VALUES('so large that progress is reported', zeroblob(5000000))");
        await using var store = await OpenAsync();
        var erasing = new Lazy<Task>(() => Task.Run(() => EraseAsync(store, 2)));

        GossipBackup.Write(Directory, InDirectory("backup"), new Meanwhile(erasing), Go);
        GossipBackup.Restore(InDirectory("backup"), InDirectory("new"), null, Go);

        Assert.True((await store.FindAsync(Log[2].Id, Go))!.IsErased);
        await using var restored = await OpenAsync(InDirectory("new"));
        await AssertReadsAsync(restored, 1, 3);
    }

    [Fact]
    public async Task A_store_that_lacks_some_is_not_saved_but_repaired()
    {
        await FillAsync(2);
        Damage("cut");

        Assert.Throws<StoreException>(
            () => GossipBackup.Write(Directory, InDirectory("backup"), null, Go));
        Assert.Equal(new(1, 1, null), GossipStoreFile.Verify(Directory, null, Go));
        var repair = GossipStoreFile.Repair(Directory, force: false, null, Go);

        Assert.Equal((1, 1), (repair.Entries, repair.Missing));
        Assert.Single(SegmentFile.AllIn(SegmentFile.FolderOf(repair.Kept)));
        await using var store = await OpenAsync();
        await AssertReadsAsync(store, 1, 1);
    }

    [Theory]
    [InlineData("DELETE FROM extents WHERE seq = 3")]
    [InlineData("UPDATE extents SET length = 9 WHERE seq = 3")]
    [InlineData("UPDATE extents SET start = 4096 WHERE seq = 2")]
    public async Task A_damaged_index_is_reported_and_removes_nothing(string damage)
    {
        await FillAsync(3);
        Edit(damage);
        await using var store = await OpenAsync();

        await EraseAsync(store, 2);

        Assert.Equal(3, Held);
        Assert.Contains("gossip store repair", store.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_erasure_that_fails_is_reported_until_it_succeeds()
    {
        await FillAsync(3);
        await using var store = await OpenAsync();
        store.Writer.Committing = commit =>
        {
            // Before the commit, a replaced file would make the store refuse the erasure.
            commit();
            File.Move(First.Path, InDirectory("away"));
            File.CreateSymbolicLink(First.Path, Directory);
        };

        await EraseAsync(store, 2);
        Assert.Contains(First.Path, store.Fault, StringComparison.Ordinal);
        File.Move(InDirectory("away"), First.Path, overwrite: true);
        await SettleAsync(store);

        Assert.Equal((2, null), (Held, store.Fault));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Those_of_a_store_that_was_moved_away_are_left_alone(bool isReplaced)
    {
        await FillAsync(2);
        GossipBackup.Write(Directory, InDirectory("backup"), null, Go);
        GossipBackup.Restore(InDirectory("backup"), InDirectory("new"), null, Go);
        File.Move(DbFile, InDirectory("away"));
        if (isReplaced)
        {
            File.Move(GossipStoreFile.In(InDirectory("new")), DbFile);
        }

        await OpeningFailsAsync(StoreFault.Corrupt);
        await OpeningFailsAsync(StoreFault.Corrupt);

        Assert.Equal(2, Held);
    }

    [Fact]
    public async Task An_older_copy_of_the_database_removes_none()
    {
        await FillAsync(1);
        File.Copy(DbFile, InDirectory("older"));
        await using (var store = await OpenAsync())
        {
            await store.CommitAsync(Log.Append(2, 3, 2), 1, Go);
        }

        File.Move(DbFile, InDirectory("newer"));
        File.Move(InDirectory("older"), DbFile);
        await OpeningFailsAsync(StoreFault.Corrupt);
        File.Move(InDirectory("newer"), DbFile, overwrite: true);

        await using var again = await OpenAsync();
        await AssertReadsAsync(again, 1, 3);
    }

    [Fact]
    public async Task A_database_without_its_folder_opens_only_after_a_repair()
    {
        await FillAsync(2);
        System.IO.Directory.Delete(First.Folder, recursive: true);

        var failure = await OpeningFailsAsync(StoreFault.Corrupt);

        Assert.Contains("gossip store repair", failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, GossipStoreFile.Repair(Directory, force: false, null, Go).Missing);
        await using var store = await OpenAsync();
    }

    [Fact]
    public async Task A_folder_whose_payloads_peers_have_mended_is_not_missed()
    {
        await FillAsync(1);
        await using (var store = await OpenAsync())
        {
            System.IO.Directory.Delete(First.Folder, recursive: true);
            await store.RestoreAsync(Log[1], Go);
        }

        await using var again = await OpenAsync();
        await again.CommitAsync(Log.Append(2, 2, 2), 1, Go);
        await AssertReadsAsync(again, 1, 2);
    }

    [Fact]
    public async Task Openings_that_die_before_the_folder_knows_of_them_do_no_harm()
    {
        await FillAsync(2);
        var epoch = Path.Combine(First.Folder, "epoch");
        var before = await File.ReadAllTextAsync(epoch, Go);
        for (var i = 0; i < 3; i++)
        {
            await using var store = await OpenAsync();
            await AssertReadsAsync(store, 1, 2);
            await File.WriteAllTextAsync(epoch, before, Go);
        }
    }

    [Fact]
    public async Task Readers_that_began_after_an_erasure_do_not_hold_it_up()
    {
        await FillAsync(3);
        await using var store = await OpenAsync();
        using var early = SqliteSession.OpenReadOnly(DbFile);
        using var late = SqliteSession.OpenReadOnly(DbFile);
        early.Begin(writes: false);
        SqlQueries.Topics(early);
        await EraseAsync(store, 2);
        late.Begin(writes: false);
        SqlQueries.Topics(late);
        await store.CommitAsync(Log.Append(4, 4, 4), 1, Go);
        await SettleAsync(store);
        Assert.Equal(4, Held);

        early.Rollback();
        await SettleAsync(store);

        Assert.Equal(3, Held);
    }

    /// <summary>The writer reclaims between two jobs.</summary>
    private static async Task SettleAsync(SqliteStore store)
    {
        await ExecuteAsync(store, "SELECT 1");
        await ExecuteAsync(store, "SELECT 1");
    }

    private async Task EraseAsync(SqliteStore store, long seq)
    {
        var erasure = new Erasure(
            Log[seq].Dot, Log[seq].Id, Log.Id.Author, new byte[SignedHeader.SignatureBytes]);
        await store.CommitAsync(Log.Batch() with { Erased = [erasure] }, 1, Go);
        await SettleAsync(store);
    }

    /// <summary>A read checks the hash of what it returns.</summary>
    private async Task AssertReadsAsync(SqliteStore store, long first, long last) => Assert.Equal(
        Log.Range(first, last),
        (await store.ReadAsync(Log.Topic, Log.Id, new(first, last), 9, int.MaxValue, Go))
            .Where(entry => !entry.IsErased));

    /// <summary>Damages the second payload.</summary>
    private void Damage(string how)
    {
        switch (how)
        {
            case "changed":
                First.Wipe([(First.Length - (Large / 2), 1)]);
                break;
            case "cut":
                First.Truncate(First.Length - (Large / 2));
                break;
            case "gone":
                File.Delete(First.Path);
                break;
            default:
                Edit("UPDATE extents SET start = 1 << 60 WHERE seq = 2");
                break;
        }
    }

    private sealed class Meanwhile(Lazy<Task> work) : IProgress<string>
    {
        public void Report(string value) => work.Value.GetAwaiter().GetResult();
    }
}
