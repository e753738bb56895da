using System.Globalization;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Ranges of positions that a store skips because it may have lost commits. Readers may hold
/// positions that the lost commits gave out. If new entries got the same numbers, those readers
/// would silently miss them.
/// </summary>
/// <remarks>
/// The store cannot know how many positions it lost, and the same backup may be restored twice. So
/// it continues at a number that it derives from the wall clock, which grows faster than any
/// topic. A gap covers the positions above <c>low</c> up to and including <c>high</c>.
/// </remarks>
internal static class SqlPositionGaps
{
    /// <summary>100,000 entries a second is more than a store commits to one topic.</summary>
    private const long PositionsPerMillisecond = 100;

    /// <summary>The number for a date in 2001. A clock that shows less was never set.</summary>
    private const long ClockMin = 100_000_000_000_000;

    /// <summary>
    /// The number for a date in 2286. Positions must stay below 2^51 for the index of entities,
    /// and below 2^53 for JavaScript.
    /// </summary>
    private const long ClockMax = 1_000_000_000_000_000;

    /// <summary>Without a usable clock the gap has a random length of at least this much.</summary>
    private const int RandomLengthMin = 1 << 30;

    private const string HighKey = "position_gap";

    /// <summary>
    /// Makes all topics, including those that are joined later, skip the positions that may have
    /// been given out before. Call it in a transaction.
    /// </summary>
    public static void Add(SqlSession session, TimeProvider time)
    {
        var used = (long)session.Scalar("SELECT coalesce(max(position), 0) FROM topics")!;
        var high = HighAfter(Math.Max(used, LastHigh(session) ?? 0), time.GetUtcNow());
        session.SetMeta(HighKey, high.ToString(CultureInfo.InvariantCulture));
        AddToAllTopics(session, high);
    }

    /// <summary>SQLite cannot parse ON CONFLICT after a SELECT that has no WHERE.</summary>
    public static void AddToAllTopics(SqlSession session, long high) => session.Run(
        "INSERT INTO position_gaps(topic, low, high) SELECT number, position, ?1 FROM topics "
        + "WHERE true ON CONFLICT(topic, low) DO UPDATE SET high = excluded.high",
        high);

    /// <summary>Adds a gap to a running topic, and to all topics that are joined later.</summary>
    public static void AddToTopic(SqlSession session, long topic, SeqRange gap)
    {
        var high = Math.Max(gap.Last, LastHigh(session) ?? 0);
        session.SetMeta(HighKey, high.ToString(CultureInfo.InvariantCulture));
        session.Run(
            "INSERT INTO position_gaps(topic, low, high) VALUES(?1, ?2, ?3) "
            + "ON CONFLICT(topic, low) DO UPDATE SET high = excluded.high",
            topic, gap.First - 1, gap.Last);
    }

    /// <summary>
    /// Adds and returns the gap of new topics: the lost commits may have joined them too.
    /// </summary>
    public static IntervalSet AddToNewTopics(SqlSession session, List<long> topics) =>
        topics.Count > 0 && LastHigh(session) is { } high
            ? AddToNewTopics(session, topics, high)
            : IntervalSet.Empty;

    /// <summary>As above, for a gap with a known end.</summary>
    public static IntervalSet AddToNewTopics(SqlSession session, List<long> topics, long high)
    {
        var rows = topics.Select(topic => new object?[] { topic, 0L, high });
        foreach (var (list, values) in SqlRowLists.Of(rows))
        {
            session.InsertNew($"position_gaps(topic, low, high) VALUES {list}", values);
        }

        return IntervalSet.UpTo(high);
    }

    public static IntervalSet Read(SqlSession session, long topic) => IntervalSet.Of(session
        .Rows("SELECT low, high FROM position_gaps WHERE topic = ?1 AND low < high", topic)
        .Select(row => new SeqRange(row.GetInt64(0) + 1, row.GetInt64(1))));

    /// <summary>
    /// Returns SQL that counts the skipped positions above one expression and up to another, for
    /// use in a query on <c>topics</c>.
    /// </summary>
    public static string Count(string after, string last) =>
        $"(SELECT CAST(coalesce(sum(greatest(0, least(high, {last}) - greatest(low, {after}))), 0) "
        + "AS BIGINT) FROM position_gaps WHERE topic = topics.number)";

    /// <summary>Chooses the end of a gap that begins above the highest position in use.</summary>
    public static long HighAfter(long used, DateTimeOffset now) =>
        now.ToUnixTimeMilliseconds() * PositionsPerMillisecond is > ClockMin and < ClockMax
            and var clock && clock > used
            ? clock
            : Math.Max(used, ClockMin)
                + RandomSource.NextInRange(RandomLengthMin, int.MaxValue);

    private static long? LastHigh(SqlSession session) =>
        long.TryParse(session.GetMeta(HighKey), CultureInfo.InvariantCulture, out var high)
            ? high
            : null;
}
