using System.Collections.Immutable;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Api.Maintenance;

/// <summary>
/// Counts, checks and repairs the SQLite file of a data directory without a node. Each call throws
/// a <see cref="GossipException"/>, store-missing or store-corrupt, where there is none, and an
/// <see cref="IOException"/> when it cannot be read.
/// </summary>
internal static class GossipStoreFile
{
    private const int EntriesPerReport = 10_000;

    /// <summary>Tables whose rows peers bring back, or that are counted anew.</summary>
    private static readonly string[] Replaceable =
        ["entries", "extents", "segments", "late", "meta", "tail", "entry_ages", "clock_leaps"];

    /// <summary>What each topic holds; the node may run meanwhile.</summary>
    public static ImmutableArray<(TopicName Topic, StoreStatistics Statistics)> Count(
        string dataDirectory) => With(dataDirectory, file =>
        {
            using var session = SqliteSession.OpenReadOnly(file);
            session.Begin(writes: false);
            var tail = EntriesIn(TailTable.Read(session)).ToLookup(e => e.SignedHeader.Topic);
            return SqlQueries.Topics(session)
                .Select(topic => (topic.Name, SqlQueries.Statistics(
                    session, topic.Id, tail[topic.Id].ToLookup(entry => entry.Header.Log))))
                .ToImmutableArray();
        });

    /// <summary>
    /// Checks the file's structure, and the hashes and checksum of each entry; the node may run
    /// meanwhile. Signatures are left to <see cref="GossipNode.VerifyAsync"/>.
    /// </summary>
    public static StoreCheck Verify(
        string dataDirectory, IProgress<string>? progress, CancellationToken stop) =>
        With(dataDirectory, file =>
        {
            var (intact, claimed) = (0L, 0L);
            try
            {
                using var session = SqliteSession.OpenReadOnly(file);
                session.Begin(writes: false);
                SqliteSchema.RequireCurrent(session, file);
                claimed = (long)session.Scalar("SELECT coalesce(sum(entries), 0) FROM segments")!;
                var tail = TailTable.Read(session);
                intact = EntriesIn(tail).Count();
                claimed += intact;
                foreach (var _ in SqliteRecount.Scan(session).Where(row => row.Entry is not null))
                {
                    stop.ThrowIfCancellationRequested();
                    if (++intact % EntriesPerReport == 0)
                    {
                        progress?.Report($"{intact} of {claimed} entries");
                    }
                }

                return new StoreCheck(intact, claimed - intact, ProblemOf(session, file, tail));
            }
            catch (SqliteException e) when (e.SqliteErrorCode is raw.SQLITE_CORRUPT)
            {
                return new(intact, Math.Max(0, claimed - intact), e.Message);
            }
        });

    /// <summary>
    /// Writes the store anew with all that is intact, and keeps the old file beside it. The node
    /// must be stopped; it then fetches the rest from its peers, and writes in new logs.
    /// </summary>
    /// <param name="dataDirectory">The node's data directory.</param>
    /// <param name="force">
    /// Also where more than entries is lost: revocations, blocks or positions may then be gone.
    /// </param>
    /// <param name="progress">Takes lines for people.</param>
    /// <param name="stop">Ends it, and leaves the store as it was.</param>
    /// <exception cref="GossipException">directory-in-use, file-exists, store-corrupt.</exception>
    public static StoreRepair Repair(
        string dataDirectory, bool force, IProgress<string>? progress, CancellationToken stop) =>
        With(dataDirectory, file =>
        {
            using var held = DataDirectory.Open(dataDirectory);
            var (unfinished, kept) = (file + ".new", file + ".damaged");
            if (new[] { kept, SegmentFile.FolderOf(kept) }.FirstOrDefault(Path.Exists) is { } left)
            {
                throw new GossipException(
                    "file-exists",
                    $"'{left}' is left over from the last repair. Move it away first.");
            }

            try
            {
                File.Delete(unfinished);
                var (entries, missing) = Salvage(file, unfinished, force, progress, stop);
                if (File.Exists(file + "-wal"))
                {
                    File.Move(file + "-wal", kept + "-wal", overwrite: true);
                }

                File.Delete(file + "-shm");
                File.Replace(unfinished, file, kept);
                if (Directory.Exists(SegmentFile.FolderOf(file)))
                {
                    Directory.Move(SegmentFile.FolderOf(file), SegmentFile.FolderOf(kept));
                }

                return new StoreRepair(entries, missing, kept);
            }
            finally
            {
                File.Delete(unfinished);
            }
        });

    /// <summary>Bytes of the store's file and of the payload files beside it.</summary>
    public static long BytesIn(string dataDirectory) => With(
        dataDirectory,
        file => new FileInfo(file).Length
            + SegmentFile.AllIn(SegmentFile.FolderOf(file)).Sum(segment => segment.Length));

    /// <summary>The full path of the store in a data directory.</summary>
    /// <exception cref="GossipException">store-missing.</exception>
    public static string In(string dataDirectory) =>
        Path.GetFullPath(Path.Combine(dataDirectory, SqliteStore.FileName)) is var file
        && File.Exists(file) ? file : throw new GossipException(
            "store-missing",
            $"'{dataDirectory}' does not contain {SqliteStore.FileName}. If the node uses "
            + "PostgreSQL, copy the directory and use pg_dump, gossip topics and gossip verify "
            + "instead. With shared-database, back up only the schema gossip_seats.");

    private static (long Entries, long Missing) Salvage(
        string file, string target, bool force, IProgress<string>? progress, CancellationToken stop)
    {
        using var from = SqliteSession.OpenReadOnly(file);
        from.Execute("PRAGMA writable_schema=1"); // Else a file that is cut short is not read.
        using var to = SqliteSession.OpenWriter(target);

        // No write-ahead log, which would hold it all once more: each commit is in the file.
        to.Execute("PRAGMA journal_mode=memory");
        var version = SqliteSchema.VersionOf(from, file, SqliteSchema.Migrations.Count);
        SqliteSchema.Migrate(to, target, [.. SqliteSchema.Migrations.Take(version)]);
        var salvage = new SqliteSalvage(from, to, progress, stop);
        to.Transact(salvage.Copy);
        SqliteSchema.Migrate(to, target, SqliteSchema.Migrations);
        if (from.Scalar("PRAGMA user_version") is (long)SqliteSchema.PartlyErasedVersion)
        {
            to.MarkPartlyErased();
        }

        salvage.Damaged.UnionWith(SqliteRecount.DamagedPolicies(to).Select(_ => "policies"));
        salvage.Damaged.UnionWith(SqliteRecount.DamagedTopics(to).Select(_ => "topics"));
        salvage.Damaged.UnionWith(
            WriteAheadLog.HasLostCommits(file) ? ["any table, in the write-ahead log"] : []);
        if (!force && salvage.Damaged.Except(Replaceable).ToArray() is [_, ..] tables)
        {
            throw new GossipException(
                "store-corrupt",
                $"The damage is not limited to entries: rows of {string.Join(", ", tables)} are "
                + "lost. After a repair, a revoked or blocked peer may be served again, "
                + "subscriptions may start over, and topics may have to be joined again. Restore a "
                + "backup, or repair with --force.");
        }

        progress?.Report("checking every entry");
        to.Begin(writes: true);
        new PayloadFiles(to, file).Inline(stop);
        var missing = new SqliteRecount(to).Run(stop);
        to.Commit();
        return ((long)to.Scalar("SELECT count(*) FROM entries")!, missing);
    }

    private static IEnumerable<Entry> EntriesIn(List<TailCommit?> tail) =>
        tail.SelectMany(commit => commit?.Entries ?? []);

    private static string? ProblemOf(SqliteSession session, string file, List<TailCommit?> tail) =>
        WriteAheadLog.HasLostCommits(file) ? "its write-ahead log has lost commits"
        : !TailReplay.IsIntact(session, tail) ? "one of the newest commits is damaged"
        : SqliteRecount.DamagedPolicies(session).Count > 0 ? "a stored policy is damaged"
        : SqliteRecount.DamagedTopics(session).Count > 0 ? "the stored name of a topic is damaged"
        : session.Scalar("PRAGMA integrity_check(1)") is string defect and not "ok" ? defect
        : null;

    private static GossipException Unrepairable(string file, string why) => new(
        "store-corrupt",
        $"'{file}' {why} and cannot be repaired. Restore a backup. Alternatively, move it away "
        + "with its -wal, -shm and -payloads and join the topics again, so that the node fetches "
        + "the entries from its peers.");

    private static T With<T>(string dataDirectory, Func<string, T> work)
    {
        var file = In(dataDirectory);
        if (new FileInfo(file).Length == 0)
        {
            // SQLite would delete its write-ahead log.
            throw Unrepairable(file, "is empty");
        }

        try
        {
            return work(file);
        }
        catch (SqliteException e) when (e.SqliteErrorCode is raw.SQLITE_NOTADB)
        {
            throw Unrepairable(file, "has lost its first page, or is not a store,");
        }
        catch (Exception e) when (e is SqliteException or FormatException)
        {
            throw new SqliteDatabase(file).Map(e);
        }
    }
}

/// <summary>What <see cref="GossipStoreFile.Verify"/> found.</summary>
/// <param name="Entries">Those that are intact.</param>
/// <param name="Missing">Those that are damaged, gone, or were not reached.</param>
/// <param name="Problem">The first defect in the file's structure; null: none.</param>
internal sealed record StoreCheck(long Entries, long Missing, string? Problem);

/// <summary>What <see cref="GossipStoreFile.Repair"/> saved.</summary>
/// <param name="Entries">Those that the store holds now.</param>
/// <param name="Missing">Those that it is known to have held, and lacks.</param>
/// <param name="Kept">Path of the file as it was.</param>
internal sealed record StoreRepair(long Entries, long Missing, string Kept);
