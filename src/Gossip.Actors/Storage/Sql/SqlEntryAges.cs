using System.Collections.Immutable;
using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Dates single entries. An entry's row has its time of arrival and is never rewritten, and two
/// small tables correct it, so an ordinary commit writes nothing here.
/// </summary>
/// <remarks>
/// A row of <c>entry_ages</c> has the age with which a range of slots was copied from a member. For
/// entries from before this table existed it has their segment's time of arrival instead, because
/// only that was corrected for jumps of the clock. A row of <c>clock_leaps</c> is a jump that
/// applies to the entries up to a row number.
/// </remarks>
internal static class SqlEntryAges
{
    /// <summary>The key in <c>meta</c> of the node's <see cref="Outages"/>.</summary>
    public const string OutagesKey = "outages";

    private const string Columns = "e.seq, e.size, e.number, coalesce(a.arrived, e.arrival), "
        + "coalesce(a.expiry_age, 0), coalesce(a.order_age, 0), coalesce(e.position, 0)";

    private const string WithAges = "LEFT JOIN entry_ages a ON a.log = e.log AND a.low <= e.seq "
        + "AND a.high = (SELECT min(high) FROM entry_ages WHERE log = e.log AND high >= e.seq)";

    private const string LastEntry = "(SELECT coalesce(max(number), 0) FROM entries)";

    /// <summary>Whether retention has deleted all of a log but its last entry.</summary>
    private const string IsFinished = "(logs.floor_max >= logs.head AND logs.entries = 1 "
        + "AND logs.delivered >= logs.head)";

    public static void Add(SqlSession session, TopicCommit commit, Func<LogId, long> numberOf)
    {
        if (commit.Ages is not { } ages)
        {
            return;
        }

        foreach (var run in commit.Entries
            .GroupBy(e => (e.Dot.Log, Age: ages.GetValueOrDefault(e.Dot)), e => e.Dot.Seq)
            .Where(run => run.Key.Age != default))
        {
            var (log, age) = run.Key;
            foreach (var slots in IntervalSet.Of(run.Select(seq => new SeqRange(seq, seq))))
            {
                session.Run(
                    "INSERT INTO entry_ages(log, high, low, expiry_age, order_age) "
                    + "VALUES(?1, ?2, ?3, ?4, ?5) ON CONFLICT DO NOTHING",
                    numberOf(log), slots.Last, slots.First, age.ForExpiry, age.ForOrder);
            }
        }
    }

    /// <summary>Call it after the entries below a floor were deleted.</summary>
    public static void Trim(SqlSession session, SqlLog log, long floor)
    {
        session.Run("DELETE FROM entry_ages WHERE log = ?1 AND high < ?2", log.Number, floor);
        LimitLeaps(session);
    }

    /// <summary>SQLite gives the numbers of deleted last rows to new entries.</summary>
    public static void LimitLeaps(SqlSession session) => session.Run(
        $"UPDATE clock_leaps SET last_entry = {LastEntry} WHERE last_entry > {LastEntry}");

    public static void Follow(SqlSession session, ClockLeap leap)
    {
        if (leap.ForEntries is { By: not 0 } moved)
        {
            session.Run(
                "DELETE FROM clock_leaps WHERE last_entry < (SELECT min(number) FROM entries)");
            session.Run(
                "INSERT INTO clock_leaps(last_entry, shift, low, high) "
                + $"VALUES({LastEntry}, ?1, ?2, ?3)",
                moved.By, moved.First, moved.Last);
        }
    }

    /// <summary>Finished logs are only summed up, so that old logs cost almost nothing.</summary>
    public static Signal.StorageMeasured Measure(SqlSession session, Effect.MeasureStorage asked)
    {
        var topic = asked.Topic;
        var isListed = asked.ListsFinishedLogs ? "true" : $"NOT {IsFinished}";
        session.Begin(writes: false);
        var measured = new Signal.StorageMeasured(topic, SqlSegments.Read(session, topic, isListed))
        {
            Ranges = ReadRanges(session, topic, isListed),
            FinishedBytes = (long)session.Scalar(
                "SELECT CAST(coalesce(sum(s.bytes), 0) AS BIGINT) FROM logs JOIN segments s "
                + $"ON s.log = logs.number WHERE topic = {SqlQueries.TopicNumber} "
                + $"AND NOT ({isListed})",
                topic.Hash.ToArray())!,
        };
        session.Commit();
        return measured;
    }

    public static ImmutableArray<ImmutableArray<DatedEntry>> Read(
        SqlSession session, TopicId topic, ImmutableArray<DateQuery> queries)
    {
        var leaps = ReadLeaps(session);
        return ImmutableArray.CreateRange(queries, query => session
            .Rows(
                $"SELECT {Columns} FROM entries e {WithAges} WHERE e.{SqlQueries.InSlots} "
                + "ORDER BY e.seq LIMIT ?8",
                [.. SqlQueries.Key(topic, query.Log, query.Slots), (long)query.EntriesMax])
            .Select(row => ReadEntry(row, leaps))
            .ToImmutableArray());
    }

    /// <summary>Policy logs, which begin with a policy, are never deleted from.</summary>
    private static ImmutableDictionary<LogId, DeletableRange> ReadRanges(
        SqlSession session, TopicId topic, string isListed)
    {
        var leaps = ReadLeaps(session);
        return session
            .Rows(
                $"SELECT {Columns}, floor_max, least(delivered, head), {SqlRowMapper.LogColumns} "
                + "FROM logs JOIN entries e ON e.number = (SELECT number FROM entries "
                + $"WHERE log = logs.number AND seq >= floor_max ORDER BY seq LIMIT 1) {WithAges} "
                + $"WHERE logs.topic = {SqlQueries.TopicNumber} AND {isListed} AND NOT EXISTS("
                + "SELECT 1 FROM policies p WHERE e.seq = 1 AND p.topic = e.topic AND p.id = e.id)",
                topic.Hash.ToArray())
            .ToImmutableDictionary(
                row => SqlRowMapper.Log(row, 9),
                row => new DeletableRange(ReadEntry(row, leaps), row.GetInt64(7), row.GetInt64(8)));
    }

    private static (long LastEntry, ClockLeap Leap)[] ReadLeaps(SqlSession session) =>
    [
        .. session.Rows("SELECT last_entry, shift, low, high FROM clock_leaps ORDER BY number")
            .Select(row => (
                row.GetInt64(0), new ClockLeap(row.GetInt64(1), row.GetInt64(2), row.GetInt64(3)))),
    ];

    private static DatedEntry ReadEntry(DbDataReader row, (long LastEntry, ClockLeap Leap)[] leaps)
    {
        var number = row.GetInt64(2);
        var stamped = row.GetInt64(3);
        var arrived = stamped;
        foreach (var (lastEntry, leap) in leaps)
        {
            arrived = number <= lastEntry ? leap.Move(arrived) : arrived;
        }

        var age = new EntryAge(row.GetInt64(4), row.GetInt64(5));
        return new(row.GetInt64(0), row.GetInt64(1), stamped, arrived, age)
        {
            Position = row.GetInt64(6),
        };
    }
}
