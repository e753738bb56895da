namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Makes a salvaged store claim what it holds and no more. Entries keep their positions. A missing
/// one below them is recorded as lost: each new peer is asked for it, and it is delivered as late.
/// </summary>
internal sealed class SqliteRecount(SqliteSession session)
{
    private const string Policies =
        $"SELECT NULL, {SqlRowMapper.HeaderColumns}, payloads, NULL FROM policies";

    private const string Tallies = """
        UPDATE logs SET (entries, payloads, bytes, oldest, newest) = (
            SELECT count(*), coalesce(sum(payload_count), 0), coalesce(sum(size), 0),
                coalesce(min(time), 0), coalesce(max(time), 0)
            FROM entries WHERE log = logs.number AND seq < coalesce(closed_at, 1 << 62));
        UPDATE logs SET implied_at = 0;
        DELETE FROM segments;
        INSERT INTO segments SELECT log, seq / 1024, count(*), sum(size), max(arrival), max(time)
            FROM entries GROUP BY log, seq / 1024;
        UPDATE topics SET own_incarnation = NULL, position = max(position, (
            SELECT coalesce(max(abs(position)), 0) FROM entries WHERE topic = topics.number));
        """;

    /// <summary>Reads every row of entries; null for one that is not what was stored.</summary>
    public static IEnumerable<(long Number, Entry? Entry)> Scan(SqliteSession session) =>
        Scan(session, $"SELECT seq, {SqlRowMapper.EntryColumns} FROM entries", session.Files);

    /// <summary>Numbers of the rows of policies that are not what was stored.</summary>
    public static List<long> DamagedPolicies(SqliteSession session) =>
        [.. Scan(session, Policies).Where(row => row.Entry is null).Select(row => row.Number)];

    /// <summary>Numbers of the topics whose names are none, or not those of their ids.</summary>
    public static List<long> DamagedTopics(SqliteSession session) =>
    [
        .. from row in session.Rows("SELECT number, name, id FROM topics")
           let name = row.GetString(1)
           where TopicName.Refusal(name) is not null || (new TopicName(name).IsPublic
               && TopicId.OfPublic(new(name)).Hash != SqlRowMapper.Id(row, 2).Hash)
           select row.GetInt64(0),
    ];

    private static IEnumerable<(long Number, Entry? Entry)> Scan(
        SqliteSession session, string sql, IPayloadFiles? files = null)
    {
        foreach (var row in session.Rows(sql))
        {
            Entry? entry;
            try
            {
                entry = SqlRowMapper.Entry(row, 1, files);
            }
            catch (Exception e) when (e is FormatException or InvalidOperationException)
            {
                entry = null;
            }

            var isInPlace = row.IsDBNull(0) || entry?.Header.Seq == row.GetInt64(0);
            yield return (row.GetInt64(4), isInPlace ? entry : null);
        }
    }

    /// <summary>Returns how many entries the store had claimed and lacks.</summary>
    public long Run(CancellationToken stop)
    {
        DamagedTopics(session)
            .ForEach(number => session.Run("DELETE FROM topics WHERE number = ?1", number));
        session.Execute("DELETE FROM logs WHERE topic NOT IN (SELECT number FROM topics)");
        session.Execute("DELETE FROM entry_ages WHERE log NOT IN (SELECT number FROM logs)");
        session.Execute("DELETE FROM position_gaps WHERE topic NOT IN (SELECT number FROM topics)");

        // A new topic can get the number of a deleted one, and must not inherit its progress.
        session.Execute(
            "DELETE FROM consumer_groups WHERE topic NOT IN (SELECT number FROM topics)");
        DamagedPolicies(session)
            .ForEach(number => session.Run("DELETE FROM policies WHERE number = ?1", number));

        // Disputed entries whose log has lost its closure would count again.
        session.Execute(
            "DELETE FROM entries WHERE position < 0 AND log NOT IN (SELECT number FROM logs)");
        var dropped = Scan(session)
            .Where(row => !stop.IsCancellationRequested && !Keep(row.Number, row.Entry))
            .Select(row => row.Number).ToList();
        stop.ThrowIfCancellationRequested();
        dropped.ForEach(number => session.Run("DELETE FROM entries WHERE number = ?1", number));
        SqlEntryAges.LimitLeaps(session);
        Scan(session, Policies).Select(row => row.Entry!).Where(entry => entry.Header.IsPolicy)
            .ToList().ForEach(Restore);
        TailReplay.Salvage(session);
        var missing = LowerLogs(_ => true);
        session.Execute(Tallies);

        // A retry must not get the receipt of a message that is lost.
        session.Execute(
            "DELETE FROM message_ids AS m WHERE NOT EXISTS (SELECT 1 FROM entries e "
            + "WHERE e.log = m.log AND e.seq = m.seq AND e.id = m.id)");
        return Math.Max(missing, dropped.Count);
    }

    /// <summary>Corrects the records of some logs; returns how many slots they lack.</summary>
    public long LowerLogs(Predicate<long> isChosen) => session
        .Rows($"SELECT number, {SqlRowMapper.RecordColumns} FROM logs")
        .Where(row => isChosen(row.GetInt64(0)))
        .Select(row => (Number: row.GetInt64(0), Record: SqlRowMapper.Record(row, 1)))
        .ToList().Sum(log => Lower(log.Number, log.Record));

    /// <summary>
    /// Whether an entry stands in its topic and log. What it proves is written again: the row of
    /// its log, and of its policy, so that no right comes back.
    /// </summary>
    private bool Keep(long number, Entry? entry)
    {
        if (entry is null)
        {
            return false;
        }

        const string Placed = "FROM entries WHERE entries.number = ?2 "
            + $"AND entries.topic = {SqlQueries.TopicNumber}";
        object?[] key =
            [entry.SignedHeader.Topic.Hash.ToArray(), number, .. SqlRowMapper.Key(entry.Dot.Log)];
        session.Run(
            $"INSERT OR IGNORE INTO logs(number, topic, {SqlRowMapper.LogColumns}) "
            + $"SELECT log, topic, ?3, ?4, ?5, ?6 {Placed}",
            key);
        if (entry.Header is { IsPolicy: true } or { Statement: not null })
        {
            session.Run(
                "INSERT OR REPLACE INTO policies(topic, id, header, signature, payloads) "
                + $"SELECT topic, id, header, signature, payloads {Placed}",
                key[..2]);
        }

        return session.Scalar(
            $"SELECT 1 FROM logs WHERE (number, topic) = (SELECT log, topic {Placed}) "
            + $"AND ({SqlRowMapper.LogColumns}) = (?3, ?4, ?5, ?6)",
            key) is not null;
    }

    /// <summary>
    /// Puts a policy back into its log. No peer could: without it they are no members here.
    /// </summary>
    private void Restore(Entry policy)
    {
        var (header, id, bytes, signature) = policy.SignedHeader;
        session.Run(
            "INSERT OR IGNORE INTO entries(topic, log, seq, id, prev, size, payload_count, time, "
            + "arrival, header, signature, payloads) "
            + "SELECT topic, number, ?6, ?7, ?8, ?9, ?10, ?11, ?11, ?12, ?13, ?14 FROM logs "
            + $"WHERE topic = {SqlQueries.TopicNumber} AND head >= ?6 "
            + $"AND ({SqlRowMapper.LogColumns}) = (?2, ?3, ?4, ?5)",
            [
                policy.SignedHeader.Topic.Hash.ToArray(), .. SqlRowMapper.Key(header.Log),
                header.Seq, id.Hash.ToArray(), header.Prev.Hash.ToArray(), policy.Size,
                policy.PayloadCount, header.Time, bytes, signature, policy.PayloadList,
            ]);
    }

    /// <summary>Lowers a log's record to what is there; returns how many slots it lacks.</summary>
    private long Lower(long log, LogRecord record)
    {
        var (held, placed) = (IntervalSet.Empty, record.Floor - 1);
        foreach (var row in session.Rows(
            "SELECT seq, position FROM entries WHERE log = ?1 AND seq < ?2 ORDER BY seq",
            log, record.ClosedAt ?? long.MaxValue))
        {
            held = held.Add(new(row.GetInt64(0), row.GetInt64(0)));
            placed = row.IsDBNull(1) || row.GetInt64(1) < 0 ? placed : row.GetInt64(0);
        }

        var head = held.NextOutside(placed + 1) - 1;
        var delivered = Math.Max(placed, Math.Min(record.Delivered, record.FloorMax - 1));
        session.Run(
            "UPDATE logs SET head = ?2, delivered = ?3, lost = ?4, "
            + $"head_id = {IdAt("?2")}, delivered_id = {IdAt("?3")} WHERE number = ?1",
            log, head, delivered, SqlRowMapper.Text(Lacking(placed)));
        var missing = Lacking(Math.Max(record.Head, placed)).Except(record.Lost).Slots;
        if (missing > 0)
        {
            // Topic actors begin anew: they would count twice what comes again.
            session.Run(
                "UPDATE topics SET taken_back = taken_back + 1 "
                + "WHERE number = (SELECT topic FROM logs WHERE number = ?1)",
                log);

            // The missing entries may be those that implied other logs.
            session.Run(
                "UPDATE logs SET implied_at = 0 "
                + "WHERE topic = (SELECT topic FROM logs WHERE number = ?1)",
                log);
        }

        return missing;

        IntervalSet Lacking(long last) =>
            IntervalSet.UpTo(last).Within(record.Floor, Dot.SeqMax).Except(held);
        static string IdAt(string seq) =>
            $"coalesce((SELECT id FROM entries WHERE log = ?1 AND seq = {seq}), "
            + $"(SELECT id FROM deleted_heads WHERE log = ?1 AND seq = {seq}), zeroblob(32))";
    }
}
