using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Reads, writes and removes segments, which sum up the entries of 1,024 slots of a log.
/// </summary>
internal static class SqlSegments
{
    /// <summary>The key in <c>meta</c> of the clock reading that the stored times agree with.
    /// </summary>
    public const string ClockKey = "clock";

    private const string Below = "FROM entries WHERE log = ?1 AND seq < ?2";

    /// <summary>Adds the entries of commits to their segments, each segment in one write.</summary>
    public static void Add(
        SqlSession session, IEnumerable<TopicCommit> commits, Func<TopicId, LogId, long> numberOf)
    {
        var parts = commits
            .SelectMany(commit => commit.Entries, (commit, entry) => (Commit: commit, Entry: entry))
            .GroupBy(each => (
                each.Commit.Topic, each.Entry.Header.Log,
                Number: Segment.NumberOf(each.Entry.Header.Seq)));
        foreach (var part in parts)
        {
            session.Run(
                "INSERT INTO segments(log, number, entries, bytes, newest, latest) "
                + "VALUES(?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT(log, number) DO UPDATE SET "
                + "entries = segments.entries + excluded.entries, "
                + "bytes = segments.bytes + excluded.bytes, "
                + "newest = greatest(segments.newest, excluded.newest), "
                + "latest = greatest(segments.latest, excluded.latest)",
                numberOf(part.Key.Topic, part.Key.Log), part.Key.Number, part.Count(),
                part.Sum(each => (long)each.Entry.Size), part.Max(each => each.Commit.Arrived),
                part.Max(each => each.Entry.Header.Time));
        }
    }

    /// <summary>Subtracts the bytes of erased payloads.</summary>
    public static void Shrink(SqlSession session, SqlLog log, long seq, long bytes) =>
        session.Run(
            "UPDATE segments SET bytes = bytes - ?3 WHERE log = ?1 AND number = ?2",
            log.Number, Segment.NumberOf(seq), bytes);

    /// <summary>Removes the entries below the floor.</summary>
    public static void Trim(SqlSession session, long topic, SqlLog log, long floor)
    {
        var deleted = Delete(session, topic, log, floor);
        Account(session, topic, log, floor, deleted);
        log.Tally = log.Tally.Without(deleted.Tally, deleted.Tally.Oldest);
        log.FloorMax = floor;
    }

    /// <summary>The bulk of a trim. It changes no row that the addition of an entry changes.
    /// </summary>
    public static DeletedEntries Delete(SqlSession session, long topic, SqlLog log, long floor)
    {
        var deleted = session
            .Rows(
                "SELECT count(*), coalesce(sum(payload_count), 0), coalesce(sum(size), 0), "
                + "coalesce((SELECT time FROM entries WHERE log = ?1 AND seq >= ?2 ORDER BY seq "
                + $"LIMIT 1), 0), 0, count(position), coalesce(max(position), 0) {Below}",
                log.Number, floor)
            .Select(row => new DeletedEntries(
                SqlRowMapper.Tally(row, 0), row.GetInt64(5), row.GetInt64(6)))
            .Single();
        session.Run(
            "DELETE FROM late WHERE topic = ?3 AND position IN (SELECT position " + Below + ")",
            log.Number, floor, topic);
        session.Run("DELETE " + Below, log.Number, floor);
        session.Files?.Trim(log.Number, floor);
        SqlEntryAges.Trim(session, log, floor);
        return deleted;
    }

    /// <summary>The rest of a trim, except for the row of the log.</summary>
    public static void Account(
        SqlSession session, long topic, SqlLog log, long floor, DeletedEntries deleted)
    {
        session.Run(
            "UPDATE topics SET forgotten = forgotten + ?2, "
            + "forgotten_to = greatest(forgotten_to, ?3) WHERE number = ?1",
            topic, deleted.Placed, deleted.LastPosition);
        session.Run(
            "DELETE FROM segments WHERE log = ?1 AND number < ?2",
            log.Number, Segment.NumberOf(floor));
        if (floor != Segment.FloorAt(floor))
        {
            Recount(session, log, Segment.FloorAt(floor));
        }
    }

    /// <summary>
    /// Returns the statistics of a log whose end has moved. It reads the entries between the two
    /// ends and at most one segment, because counting a long log would stop all writes.
    /// </summary>
    public static LogStatistics TallyAfterMove(
        SqlSession session, SqlLog log, long formerEnd, long end)
    {
        if (end > formerEnd)
        {
            return log.Tally.Add(Tally(session, log, formerEnd, end));
        }

        var disputed = Tally(session, log, end, formerEnd);
        if (disputed.Entries == 0)
        {
            return log.Tally;
        }

        var newestBefore = (long)session.Scalar(
            "SELECT coalesce(max(latest), 0) FROM segments WHERE log = ?1 AND number < ?2",
            log.Number, Segment.NumberOf(end))!;
        var newest = Math.Max(newestBefore, Tally(session, log, Segment.FloorAt(end), end).Newest);
        var rest = log.Tally.Without(disputed, log.Tally.Oldest) with { Newest = newest };
        return rest.Entries > 0 ? rest : default;
    }

    public static ClockLeap FindLeap(SqlSession session, Effect.FollowClock reading)
    {
        var (now, passedMax) = reading;
        var kept = reading.Expected ?? session.Scalar(
            "SELECT greatest(CAST(value AS BIGINT), "
            + "(SELECT coalesce(max(newest), 0) FROM segments)) "
            + $"FROM meta WHERE key = '{ClockKey}'");
        return ClockLeap.Between(kept as long? ?? now, now, (long)passedMax.TotalMilliseconds);
    }

    public static TimeSpan FollowClock(SqlSession session, Effect.FollowClock reading)
    {
        var leap = FindLeap(session, reading);
        session.Transact(() =>
        {
            if (leap.By != 0)
            {
                session.Run(
                    "UPDATE segments SET newest = newest + ?1 WHERE newest BETWEEN ?2 AND ?3",
                    leap.By, leap.First, leap.Last);
                SqlPublishKeys.Follow(session, leap);
                SqlEntryAges.Follow(session, leap);
            }

            session.SetMeta(ClockKey, $"{reading.UnixMilliseconds}");
        });
        return TimeSpan.FromMilliseconds(leap.By);
    }

    /// <summary>Reads the segments of the logs for which an SQL condition holds.</summary>
    public static ImmutableArray<Segment> Read(
        SqlSession session, TopicId topic, string condition = "true") =>
    [
        .. session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns}, s.number, s.entries, s.bytes, s.newest, "
                + "(s.number + 1) * 1024 <= least(delivered, head), head, delivered, floor_max, "
                + "closed_at, coalesce((SELECT max(seq) FROM entries WHERE log = s.log "
                + "AND seq < coalesce(closed_at, 9223372036854775807)), 0) "
                + "FROM segments s JOIN logs ON logs.number = s.log "
                + $"WHERE topic = {SqlQueries.TopicNumber} AND {condition}",
                topic.Hash.ToArray())
            .Select(row => new Segment(
                SqlRowMapper.Log(row, 0), row.GetInt64(4), row.GetInt64(5), row.GetInt64(6),
                row.GetInt64(7))
            {
                CanGo = row.GetBoolean(8),
                IdleFloor = Segment.IdleFloorOf(row.GetInt64(4), row.GetInt64(13), new()
                {
                    Log = SqlRowMapper.Log(row, 0),
                    Head = row.GetInt64(9),
                    Delivered = row.GetInt64(10),
                    FloorMax = row.GetInt64(11),
                    PolicyEnd = row.IsDBNull(12) ? long.MaxValue : row.GetInt64(12),
                }),
            }),
    ];

    private static LogStatistics Tally(SqlSession session, SqlLog log, long first, long end) =>
        session
            .Rows(
                "SELECT count(*), coalesce(sum(payload_count), 0), coalesce(sum(size), 0), "
                + $"coalesce(min(time), 0), coalesce(max(time), 0) {Below} AND seq >= ?3",
                log.Number, end, first)
            .Select(row => SqlRowMapper.Tally(row, 0))
            .Single();

    /// <summary>Counts what is left of a segment in which a floor lies.</summary>
    private static void Recount(SqlSession session, SqlLog log, long first)
    {
        var number = Segment.NumberOf(first);
        session.Run(
            "UPDATE segments SET (entries, bytes) = (SELECT count(*), coalesce(sum(size), 0) "
            + "FROM entries WHERE entries.log = ?1 AND seq >= ?3 AND seq < ?4) "
            + "WHERE log = ?1 AND number = ?2",
            log.Number, number, first, first + Header.FullClockEvery);
        session.Run(
            "DELETE FROM segments WHERE log = ?1 AND number = ?2 AND entries = 0",
            log.Number, number);
    }
}

/// <summary>What a trim has deleted of one log.</summary>
/// <param name="Tally">Their sums. Its oldest time is that of the first entry that is left.</param>
/// <param name="Placed">How many had a position.</param>
/// <param name="LastPosition">The highest of those positions.</param>
internal readonly record struct DeletedEntries(LogStatistics Tally, long Placed, long LastPosition);
