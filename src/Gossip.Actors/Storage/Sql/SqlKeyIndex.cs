namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// The tables that find the positions of a partition key. They are filled after the commits, from
/// the first position of a topic on, and may also list entries that are deleted or erased. They
/// belong to no version of the schema, because they can be built again, and other releases ignore
/// them.
/// </summary>
/// <remarks>
/// Hashes are random, so in one sorted list each row would change another page. Sorted within runs
/// of rows, new ones share a few pages, and a search asks each run.
/// </remarks>
internal sealed class SqlKeyIndex(SqlReaders reads, SqlWriter writer)
{
    public const string InPostgres = $"CREATE TABLE {Keys}; CREATE TABLE {Progresses};";

    public const string InSqlite = $"CREATE TABLE IF NOT EXISTS {Keys} WITHOUT ROWID; "
        + $"CREATE TABLE IF NOT EXISTS {Progresses} WITHOUT ROWID";

    private const string Keys = """
        partition_keys(
            topic bigint NOT NULL, run bigint NOT NULL, hash bigint NOT NULL,
            position bigint NOT NULL, PRIMARY KEY(topic, run, hash, position))
        """;

    /// <summary>The index is void when the topic has another history, or has taken back more.
    /// </summary>
    private const string Progresses = """
        partition_key_progress(
            topic bigint PRIMARY KEY, position bigint NOT NULL, added bigint NOT NULL,
            history bytea NOT NULL, taken_back bigint NOT NULL, forgotten bigint NOT NULL)
        """;

    /// <summary>A run takes about 200 pages.</summary>
    private const int RowsPerRun = 32 * 1024;

    // The texts of these statements are fixed, so that each is prepared once.
    private const int RunsPerQuery = 32;
    private const int RowsPerInsert = 100;

    private static readonly string InRuns =
        "SELECT position FROM partition_keys WHERE topic = ?1 AND hash = ?2 AND run IN "
        + $"({string.Join(", ", Enumerable.Range(3, RunsPerQuery).Select(i => $"?{i}"))})";

    private static readonly string Rows = "partition_keys(topic, run, hash, position) VALUES "
        + string.Join(
            ", ",
            from row in Enumerable.Range(0, RowsPerInsert)
            select $"(?1, ?2, ?{3 + (2 * row)}, ?{4 + (2 * row)})");

    public static IEnumerable<string> Tables => ["partition_keys", "partition_key_progress"];

    /// <summary>Makes the index of a topic begin again. Call it in a transaction.</summary>
    public static void Clear(SqlSession session, long topic)
    {
        session.Run("DELETE FROM partition_key_progress WHERE topic = ?1", topic);
        session.Run("DELETE FROM partition_keys WHERE topic = ?1", topic);
    }

    /// <summary>Returns the positions with a hash, and the last position that is indexed.</summary>
    public Task<(SortedSet<long> Positions, long Through)> FindAsync(
        TopicId topic, long hash, CancellationToken stop) => reads.ReadBesideTailAsync(
        session =>
        {
            session.Begin(writes: false);
            var (progress, positions) = (ReadProgress(session, topic), new SortedSet<long>());
            for (var first = NextRun(session, progress, 0);
                first is { } run;
                first = NextRun(session, progress, run + RunsPerQuery))
            {
                var runs = Enumerable.Range(0, RunsPerQuery).Select(i => (object)(run + i));
                positions.UnionWith(session.Rows(InRuns, [progress.Topic, hash, .. runs])
                    .Select(row => row.GetInt64(0)));
            }

            session.Commit();
            return (positions, progress.Position);
        },
        stop);

    /// <summary>Reads how far a topic is indexed, and whether a full page follows.</summary>
    public Task<(Progress Progress, bool IsBehind)> MeasureAsync(
        TopicId topic, int entries, int bytes, CancellationToken stop) => reads.ReadBesideTailAsync(
        session =>
        {
            var progress = ReadProgress(session, topic);
            return (progress, session
                .Rows(
                    "SELECT count(*), CAST(coalesce(sum(size), 0) AS BIGINT) FROM (SELECT size "
                    + "FROM entries WHERE topic = ?1 AND position > ?2 ORDER BY position LIMIT ?3) "
                    + "AS page",
                    progress.Topic, progress.Position, (long)entries)
                .Any(row => row.GetInt64(0) == entries || row.GetInt64(1) >= bytes));
        },
        stop);

    /// <summary>Adds the keys up to a position, unless another instance has come first.</summary>
    public Task AddAsync(
        Progress from, long through, IReadOnlyCollection<(long Hash, long Position)> keys,
        CancellationToken stop) => writer.WriteBesideTailAsync(
        (session, _) => session.Transact(() =>
        {
            if (from.Position == 0)
            {
                Begin(session, from);
            }

            var isNext = 0 < session.Change(
                "UPDATE partition_key_progress SET position = ?3, added = added + ?4 "
                + "WHERE topic = ?1 AND position = ?2",
                from.Topic, from.Position, through, (long)keys.Count);
            foreach (var some in keys.Where(_ => isNext).Chunk(RowsPerInsert))
            {
                var values = Enumerable.Range(0, RowsPerInsert)
                    .Select(i => some[Math.Min(i, some.Length - 1)])
                    .SelectMany(key => new object[] { key.Hash, key.Position });
                session.InsertNew(Rows, [from.Topic, from.Added / RowsPerRun, .. values]);
            }
        }),
        stop);

    /// <summary>Deletes the rows of deleted entries, in one transaction for each run.</summary>
    public async Task CleanAsync(Progress progress, Func<Task> pause, CancellationToken stop)
    {
        for (var next = 0L;
            await reads.ReadBesideTailAsync(session => NextRun(session, progress, next), stop)
                .ConfigureAwait(false) is { } run;
            next = run + 1)
        {
            await RunAsync(
                "DELETE FROM partition_keys WHERE topic = ?1 AND run = ?2 AND NOT EXISTS(SELECT 1 "
                + "FROM entries e WHERE e.topic = ?1 AND e.position = partition_keys.position)",
                run).ConfigureAwait(false);
            await pause().ConfigureAwait(false);
        }

        await RunAsync(
            "UPDATE partition_key_progress SET forgotten = ?2 WHERE topic = ?1", progress.Forgotten)
            .ConfigureAwait(false);

        Task RunAsync(string sql, long value) => writer.WriteBesideTailAsync(
            (session, _) => session.Transact(() => session.Run(sql, progress.Topic, value)), stop);
    }

    private static void Begin(SqlSession session, Progress empty)
    {
        object?[] stamp = [empty.Topic, empty.History, empty.TakenBack];
        if (session.Scalar(
            "SELECT 1 FROM partition_key_progress "
            + "WHERE topic = ?1 AND (history <> ?2 OR taken_back <> ?3)",
            stamp) is not null)
        {
            Clear(session, empty.Topic);
        }

        session.InsertNew(
            "partition_key_progress(topic, history, taken_back, forgotten, position, added) "
            + "VALUES(?1, ?2, ?3, ?4, 0, 0)",
            [.. stamp, empty.Forgotten]);
    }

    private static long? NextRun(SqlSession session, Progress progress, long first) =>
        first > progress.Added / RowsPerRun ? null : (long?)session.Scalar(
            "SELECT run FROM partition_keys WHERE topic = ?1 AND run >= ?2 ORDER BY run LIMIT 1",
            progress.Topic, first);

    private static Progress ReadProgress(SqlSession session, TopicId topic) => session
        .Rows(
            "SELECT t.number, coalesce(p.position, 0), coalesce(p.added, 0), t.forgotten, "
            + "p.added > 0 AND t.forgotten - p.forgotten > "
            + "(SELECT coalesce(sum(entries), 0) FROM logs WHERE topic = t.number), "
            + "t.history, t.taken_back FROM topics t LEFT JOIN partition_key_progress p "
            + "ON p.topic = t.number AND p.history = t.history AND p.taken_back = t.taken_back "
            + $"WHERE t.number = {SqlQueries.TopicNumber}",
            topic.Hash.ToArray())
        .Select(row => new Progress(
            row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3),
            !row.IsDBNull(4) && row.GetBoolean(4), SqlRowMapper.Bytes(row, 5), row.GetInt64(6)))
        .FirstOrDefault();

    /// <param name="Topic">The number of the topic's row; 0 if there is none.</param>
    /// <param name="Position">The last position that is indexed.</param>
    /// <param name="Added">The number of rows that were ever added.</param>
    /// <param name="Forgotten">The number of entries that retention has ever deleted.</param>
    /// <param name="IsStale">Whether more entries are gone than left since it was cleaned.</param>
    /// <param name="History">See <see cref="DeliveryHistory"/>.</param>
    /// <param name="TakenBack">See <see cref="DeliveryHistory"/>.</param>
    internal readonly record struct Progress(
        long Topic, long Position, long Added, long Forgotten, bool IsStale, byte[] History,
        long TakenBack);
}
