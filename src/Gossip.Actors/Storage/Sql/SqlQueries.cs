using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads topics and entries from the tables.</summary>
internal static class SqlQueries
{
    /// <summary>The number of the topic whose id is the first parameter.</summary>
    /// <remarks>It searches like <see cref="HotRow.Find"/>, but must be a constant.</remarks>
    public const string TopicNumber =
        $"(SELECT number FROM {SeatRows.Topics} WHERE {SeatRows.And}"
        + "id BETWEEN ?1 AND ?1 ORDER BY id DESC LIMIT 1)";

    /// <summary>The row of <c>topics</c> for that id.</summary>
    public const string OfTopic = $"topics WHERE number = {TopicNumber}";

    public const string DeliveredQuery =
        $"SELECT size, position, {SqlRowMapper.EntryColumns}, "
        + "EXISTS(SELECT 1 FROM late WHERE late.topic = entries.topic "
        + "AND late.position = entries.position) FROM entries "
        + $"WHERE topic = {TopicNumber} AND position > ?2 ORDER BY position";

    /// <summary>The parameters are those of <see cref="Key"/>.</summary>
    public const string InSlots =
        $"log = (SELECT number FROM logs WHERE topic = {TopicNumber} "
        + "AND author = ?2 AND incarnation = ?3 AND admission_seq = ?4 AND admission_id = ?5) "
        + "AND seq >= ?6 AND seq <= ?7";

    private const string FromSlots = $"FROM entries WHERE {InSlots}";

    public static ImmutableArray<TopicRef> Topics(SqlSession session) =>
    [
        .. session
            .Rows($"SELECT id, name FROM {SeatRows.Topics} WHERE {SeatRows.And}true ORDER BY name")
            .Select(row => new TopicRef(new(SqlRowMapper.Id(row, 0).Hash), new(row.GetText(1)))),
    ];

    public static ImmutableArray<Entry> Read(
        SqlSession session, TopicId topic, LogId log, SeqRange slots, int entriesMax,
        int bytesMax) =>
    [
        .. session
            .Page(
                $"SELECT size, {SqlRowMapper.EntryColumns} {FromSlots} ORDER BY seq",
                entriesMax, bytesMax, Key(topic, log, slots))
            .Select(row => SqlRowMapper.Entry(row, 1, session.Files)),
    ];

    public static ImmutableArray<SignedHeader> ReadHeaders(
        SqlSession session, TopicId topic, LogId log, SeqRange slots, int max) =>
    [
        .. session
            .Rows(
                $"SELECT {SqlRowMapper.HeaderColumns} {FromSlots} ORDER BY seq LIMIT ?8",
                [.. Key(topic, log, slots), Math.Max(max, 0)])
            .Select(row => SqlRowMapper.HeldHeader(row, 0)),
    ];

    public static ImmutableArray<DeliveredEntry> ReadDelivered(
        SqlSession session, TopicId topic, long after, long bound, int entriesMax, int bytesMax)
    {
        // One transaction, so that the page and the count of missing entries agree.
        session.Begin(writes: false);
        var page = session.Page(DeliveredQuery, entriesMax, bytesMax, topic.Hash.ToArray(), after)
            .TakeWhile(row => row.GetInt64(1) <= bound)
            .Select(row => new DeliveredEntry(
                row.GetInt64(1), SqlRowMapper.Entry(row, 2, session.Files))
            {
                IsLate = row.GetBoolean(8),
            })
            .ToImmutableArray();
        page = MissedEntries.Mark(
            page, after, last => SqlConsumers.CountTakenBack(session, topic, after, last));
        session.Commit();
        return page;
    }

    public static Entry? Find(SqlSession session, EntryId id) => session
        .Rows(
            $"SELECT {SqlRowMapper.EntryColumns} FROM {session.EntriesById} LIMIT 1",
            id.Hash.ToArray(), id.Hash.ToArray())
        .Select(row => SqlRowMapper.Entry(row, 0, session.Files))
        .FirstOrDefault();

    public static ImmutableArray<StoredEntry> Locate(
        SqlSession session, EntryId first, EntryId last, int max) =>
    [
        .. session
            .Rows(
                // A closure turns the position of what it takes back into a negative one. Without
                // an order, the search for one id ends as soon as it has found enough.
                $"SELECT {SqlRowMapper.HeaderColumns}, greatest(position, 0), arrival "
                + $"FROM {session.EntriesById} {(first == last ? "" : "ORDER BY id")} LIMIT ?3",
                first.Hash.ToArray(), last.Hash.ToArray(), (long)max)
            .Select(row => (Header: SqlRowMapper.HeldHeader(row, 0), Row: row))
            .Select(found => new StoredEntry(
                found.Header.Topic, found.Header.Id, found.Header.Header.Dot,
                found.Row.IsDBNull(4) ? 0 : found.Row.GetInt64(4), found.Row.GetInt64(5))),
    ];

    public static long Count(SqlSession session, TopicId topic, LogId log, SeqRange slots) =>
        (long)session.Scalar($"SELECT count(*) {FromSlots}", Key(topic, log, slots))!;

    public static StoreStatistics Statistics(SqlSession session, TopicId topic) => session
        .Rows(
            "SELECT CAST(sum(entries) AS BIGINT), CAST(sum(payloads) AS BIGINT), "
            + "CAST(sum(bytes) AS BIGINT), count(*), min(oldest), max(newest) FROM logs "
            + $"WHERE topic = {TopicNumber} AND entries > 0 GROUP BY topic",
            topic.Hash.ToArray())
        .Select(row => new StoreStatistics(
            row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), (int)row.GetInt64(3),
            row.GetInt64(4), row.GetInt64(5)))
        .SingleOrDefault(LogStatistics.Sum([]));

    /// <summary>As above, including entries that are still in the tail.</summary>
    public static StoreStatistics Statistics(
        SqlSession session, TopicId topic, ILookup<LogId, Entry> tail) => LogStatistics.Sum(session
        .Rows(
            $"SELECT {SqlRowMapper.LogColumns}, entries, payloads, bytes, oldest, newest FROM logs "
            + $"WHERE topic = {TopicNumber}",
            topic.Hash.ToArray())
        .Select(row => tail[SqlRowMapper.Log(row, 0)]
            .Aggregate(SqlRowMapper.Tally(row, 4), (sum, entry) => sum.Add(entry))));

    public static List<(TopicId Topic, long Bytes)> Sizes(SqlSession session) =>
    [
        .. session
            .Rows(
                $"SELECT t.id, CAST(sum(l.bytes) AS BIGINT) FROM {SeatRows.Topics} t JOIN logs l "
                + $"ON l.topic = t.number WHERE {SeatRows.And}l.entries > 0 GROUP BY t.id")
            .Select(row => (new TopicId(SqlRowMapper.Id(row, 0).Hash), row.GetInt64(1))),
    ];

    public static object?[] Key(TopicId topic, LogId log, SeqRange slots) =>
        [topic.Hash.ToArray(), .. SqlRowMapper.Key(log), slots.First, slots.Last];
}
