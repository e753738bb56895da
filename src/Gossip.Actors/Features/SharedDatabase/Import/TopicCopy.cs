using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Makes the first copy of a topic from one old seat, with its positions and within the server.
/// </summary>
/// <remarks>
/// The copy grows under a scope in which no instance looks for a topic. The seat can change
/// meanwhile, so the last step compares the copy with one moment of it, and then reveals the copy.
/// </remarks>
/// <param name="session">The connection.</param>
/// <param name="user">The instance.</param>
/// <param name="holders">The topic in all old seats that have it.</param>
/// <param name="entriesMax">The most entries that one step copies.</param>
internal sealed class TopicCopy(
    ImportSession session, SeatUser user, IReadOnlyList<OldTopic> holders, int entriesMax)
{
    /// <summary>Is followed by the id of the source.</summary>
    private const string HiddenScope = TopicRow.ImportScope;

    private const long BytesMax = 32 * 1024 * 1024;

    /// <summary>An entry that the source has deleted comes late, and one that it lacks only slowly.
    /// </summary>
    private const int CostOfLateEntry = 100;

    private const string EntryColumns =
        "seq, position, size, payload_count, time, checksum, id, prev, header, signature, payloads";

    private const string LogColumns =
        "floor, floor_max, head, delivered, head_id, delivered_id, closed_at, policy_end, "
        + "proof_first, proof_first_signature, proof_second, proof_second_signature, lost, "
        + "entries, payloads, bytes, oldest, newest, skipped, implied_at";

    private TopicRef Topic => holders[0].Ref;

    /// <summary>Returns the number of a topic that instances can join; null if there is none.
    /// </summary>
    public static long? Find(SqlSession session, string network, TopicId topic) =>
        (long?)session.Scalar(
            "SELECT number FROM topics WHERE network = ?1 AND id = ?2 "
            + "AND (scope = '' OR starts_with(scope, 'region ')) ORDER BY number LIMIT 1",
            network, topic.Hash.ToArray());

    /// <summary>Returns how many entries it has copied, or null if no step is left.</summary>
    public int? Step()
    {
        var hidden = FindHidden();
        if (hidden is null)
        {
            session.Transact(() => hidden = Begin());
        }

        return hidden is var (number, seat) ? session.InSnapshot(() => Step(number, seat)) : null;
    }

    /// <summary>Returns the lowest slot of each log that any seat still has.</summary>
    private static Dictionary<LogId, long> FindLowest(IEnumerable<StoredLog> logs) => logs
        .Where(log => log.Entries > 0).GroupBy(log => log.Record.Log)
        .ToDictionary(log => log.Key, log => log.Min(copy => copy.Gone.NextOutside(1)));

    private static string Of(string row, string columns) =>
        $"{row}.{columns.Replace(", ", $", {row}.", StringComparison.Ordinal)}";

    private (long Number, long Seat)? FindHidden() => session
        .Rows(
            $"SELECT number, substr(scope, {HiddenScope.Length + 1})::bigint FROM topics "
            + $"WHERE network = ?1 AND starts_with(scope, '{HiddenScope}') AND id = ?2",
            user.Network, Topic.Id.Hash.ToArray())
        .Select(row => ((long, long)?)(row.GetInt64(0), row.GetInt64(1))).FirstOrDefault();

    private (long Number, long Seat)? Begin()
    {
        // The id -1 is that of no seat.
        session.Scalar("SELECT 1 FROM pg_advisory_xact_lock(?1, -1)", SeatSchema.LockClass);
        var hidden = FindHidden();
        if (hidden is not null || Find(session, user.Network, Topic.Id) is not null)
        {
            return hidden;
        }

        var source = ChooseSource().Seat.Id;
        var number = session.RowId(
            "INSERT INTO topics(network, scope, id, name, history, revision, region) "
            + "VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7)",
            user.Network, $"{HiddenScope}{source}", Topic.Id.Hash.ToArray(), Topic.Name.Value,
            RandomSource.NextBytes(8), TopicVersion.DrawRevision(), user.Region);
        return (number, source);
    }

    private OldTopic ChooseSource()
    {
        var logs = holders.Select(holder => holder.ReadLogs(session)).ToList();
        var lowest = FindLowest(logs.SelectMany(seat => seat.Values));
        return holders.Zip(logs)
            .OrderBy(seat => seat.Second.Values.Sum(CostOf))
            .ThenBy(seat => seat.First.Seat.SinceUse).First().First;

        double CostOf(StoredLog log)
        {
            var first = lowest.GetValueOrDefault(log.Record.Log, Dot.SeqMax);
            return ((double)log.Gone.Within(first, Dot.SeqMax).Slots * CostOfLateEntry)
                - log.Entries;
        }
    }

    private int? Step(long topic, long seat)
    {
        // Changing the row makes the steps of several instances take turns.
        if (session.Scalar(
            $"UPDATE topics SET changes = changes + 1 WHERE number = {topic} "
            + $"AND starts_with(scope, '{HiddenScope}') RETURNING position") is not long copied)
        {
            return 0;
        }

        var source = holders.FirstOrDefault(holder => holder.Seat.Id == seat);
        if (source is null || Find(session, user.Network, Topic.Id) is not null)
        {
            Discard(topic);
            return 0;
        }

        source.ThrowIfLeft(session);
        session.Run(
            $"INSERT INTO logs(topic, {SqlRowMapper.LogColumns}) SELECT {topic}, "
            + $"{SqlRowMapper.LogColumns} FROM {source.Prefix}logs o WHERE topic = {source.Number} "
            + $"AND NOT EXISTS(SELECT 1 FROM logs n WHERE n.topic = {topic} "
            + $"AND {OldTopic.IsSameLog}) ORDER BY number");
        return FindEndOfStep(source, copied) is { } last
            ? CopyPositions(source, topic, copied, last)
            : Finish(source, topic);
    }

    /// <summary>Returns null if one step has room for the rest.</summary>
    private long? FindEndOfStep(OldTopic source, long copied) => (long?)session.Scalar(
        "SELECT min(position) FROM (SELECT position, count(*) OVER w AS entries, "
        + $"sum(size) OVER w AS bytes FROM (SELECT position, size FROM {source.Prefix}entries "
        + $"WHERE topic = {source.Number} AND position > {copied} ORDER BY position "
        + $"LIMIT {entriesMax}) page WINDOW w AS (ORDER BY position)) summed "
        + $"WHERE entries >= {entriesMax} OR bytes >= {BytesMax}");

    private int CopyPositions(OldTopic source, long topic, long after, long last)
    {
        var entries =
            $"(SELECT * FROM {source.Prefix}entries WHERE topic = {source.Number} "
            + $"AND position > {after} AND position <= {last}) e "
            + $"JOIN {source.Prefix}logs o ON o.number = e.log "
            + $"JOIN logs n ON n.topic = {topic} AND {OldTopic.IsSameLog}";
        var count = CopyEntries(source, topic, entries, "true");
        session.Run(OldRows.CopyMessageIds(
            $"{entries} JOIN {source.Prefix}message_ids m ON m.log = e.log AND m.seq = e.seq",
            "m.position"));
        session.Run($"UPDATE topics SET position = {last} WHERE number = {topic}");
        return count;
    }

    private int CopyEntries(OldTopic source, long topic, string entries, string condition)
    {
        var arrival = source.JoinArrival(session, "e.arrival");
        return session.Change(
            $"INSERT INTO entries(topic, log, arrival, {EntryColumns}) SELECT {topic}, n.number, "
            + $"arrived.time, {Of("e", EntryColumns)} FROM {entries} {arrival} WHERE {condition} "
            + "ORDER BY e.number ON CONFLICT DO NOTHING");
    }

    private int Finish(OldTopic source, long topic)
    {
        var (prefix, logs) = (source.Prefix, source.JoinLogs(topic));

        // The source may have deleted, erased or withdrawn entries since they were copied.
        session.Run(
            "DELETE FROM entries WHERE number = ANY(ARRAY(SELECT c.number FROM logs n "
            + $"LEFT JOIN {prefix}logs o ON o.topic = {source.Number} AND {OldTopic.IsSameLog} "
            + $"JOIN entries c ON c.log = n.number WHERE n.topic = {topic} AND (SELECT 1 "
            + $"FROM {prefix}entries e WHERE e.log = o.number AND e.seq = c.seq "
            + "AND e.position + 0 = c.position AND e.checksum = c.checksum) IS NULL))");
        var count = CopyEntries(
            source, topic, $"{logs} JOIN {prefix}entries e ON e.log = o.number",
            "(SELECT 1 FROM entries c WHERE c.log = n.number AND c.seq = e.seq) IS NULL");
        session.Run(OldRows.CopyMessageIds(
            $"{logs} JOIN {prefix}message_ids m ON m.log = o.number", "m.position"));
        session.Run(
            $"UPDATE logs n SET ({LogColumns}) = ({Of("o", LogColumns)}) FROM {prefix}logs o "
            + $"WHERE o.topic = {source.Number} AND n.topic = {topic} AND {OldTopic.IsSameLog}");
        CopyRowsOfLogs("segments", "number, entries, bytes, newest, latest");
        CopyRowsOfLogs("tombstones", "seq, id, form, header, signature");
        CopyRowsOfLogs("deleted_heads", "seq, id, header, signature");
        var arrival = source.JoinArrival(session, "e.arrived", number: "0");
        session.Run(
            "INSERT INTO entry_ages(log, high, low, expiry_age, order_age, arrived) "
            + "SELECT n.number, e.high, e.low, e.expiry_age, e.order_age, arrived.time "
            + $"FROM {logs} JOIN {prefix}entry_ages e ON e.log = o.number {arrival}");
        session.Run($"DELETE FROM position_gaps WHERE topic = {topic}");
        CopyRowsOfTopic("position_gaps", "low, high");
        CopyRowsOfTopic("late", "position");
        CopyRowsOfTopic("erasures", OldRows.ErasureColumns);
        Reveal(source, topic, ReopenDeleted(source, topic));
        return count;

        void CopyRowsOfLogs(string table, string columns) => session.Run(
            $"INSERT INTO {table}(log, {columns}) SELECT n.number, {Of("r", columns)} "
            + $"FROM {logs} JOIN {prefix}{table} r ON r.log = o.number");

        void CopyRowsOfTopic(string table, string columns) => session.Run(
            $"INSERT INTO {table}(topic, {columns}) SELECT {topic}, {columns} "
            + $"FROM {prefix}{table} WHERE topic = {source.Number}");
    }

    /// <summary>
    /// No entry is admitted below a floor. So the slots that the source has deleted, and another
    /// seat has kept, count as given up instead. Their entries then arrive late.
    /// </summary>
    /// <returns>The number of those slots.</returns>
    private long ReopenDeleted(OldTopic source, long topic)
    {
        var count = 0L;
        var others = holders.Where(holder => holder != source).ToList();
        var lowest = FindLowest(others.SelectMany(other => other.ReadLogs(session).Values));
        foreach (var (log, (number, _, record)) in StoredLog.ReadAll(session, "", topic))
        {
            if (lowest.GetValueOrDefault(log, record.Floor) is var floor && floor < record.Floor)
            {
                var lost = record.Lost.Add(new(floor, record.Floor - 1));
                session.Run(
                    "UPDATE logs SET floor = ?2, floor_max = ?2, lost = ?3 WHERE number = ?1",
                    number, floor, SqlRowMapper.Text(lost));
                count += record.Floor - floor;
            }
        }

        return count;
    }

    /// <summary>
    /// The source can go on giving out positions, and may have lost some in a restore. A gap makes
    /// those invalid here, instead of letting them stand for other entries.
    /// </summary>
    private void Reveal(OldTopic source, long topic, long reopened)
    {
        // If an instance has created the topic since this snapshot, the key of the row refuses it.
        session.Flush();
        session.LimitIdleTime();
        session.Lock(SharedLock.Members, 0);
        var (position, now) = session
            .Rows(
                "UPDATE topics n SET scope = '', position = o.position, taken_back = o.taken_back, "
                + $"forgotten = greatest(0, o.forgotten - {reopened}), "
                + "forgotten_to = o.forgotten_to "
                + $"FROM {source.Prefix}topics o WHERE o.number = {source.Number} "
                + $"AND n.number = {topic} RETURNING n.position, {OldRows.Now}")
            .Select(row => (row.GetInt64(0), row.GetInt64(1))).Single();
        var used = Math.Max(SharedRun.ReadGap(session), SqlPositionGaps.Read(session, topic).Last);
        session.Run(
            "INSERT INTO position_gaps(topic, low, high) VALUES(?1, ?2, ?3) "
            + "ON CONFLICT(topic, low) DO UPDATE SET high = excluded.high",
            topic, position,
            SqlPositionGaps.HighAfter(
                Math.Max(used, position), DateTimeOffset.FromUnixTimeMilliseconds(now)));
    }

    /// <summary>Its source is gone, or a running instance has created the topic meanwhile.
    /// </summary>
    private void Discard(long topic)
    {
        if (session.Change(
            "DELETE FROM entries WHERE number = ANY(ARRAY(SELECT number FROM entries "
            + $"WHERE topic = {topic} AND position > 0 LIMIT {entriesMax}))") > 0)
        {
            // Another instance may still know the source, and must then copy these again.
            session.Run($"UPDATE topics SET position = 0 WHERE number = {topic}");
            return;
        }

        session.Run(
            "DELETE FROM message_ids "
            + $"WHERE log = ANY(ARRAY(SELECT number FROM logs WHERE topic = {topic}))");
        session.Run($"DELETE FROM logs WHERE topic = {topic}");
        session.Run($"DELETE FROM position_gaps WHERE topic = {topic}");
        session.Run($"DELETE FROM topics WHERE number = {topic}");
    }
}
