using System.Collections.Immutable;
using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes tombstones: erased entries, which outlive retention.</summary>
internal static class SqlTombstones
{
    /// <summary>The parameters are those of <see cref="SqlQueries.Key"/>.</summary>
    private const string FromSlots = $"FROM tombstones WHERE {SqlQueries.InSlots}";

    public static void Write(SqlSession session, SqlLog log, Entry tombstone) => session.Run(
        "INSERT INTO tombstones(log, seq, id, form, header, signature) "
        + "VALUES(?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT(log, seq) DO UPDATE SET id = excluded.id, "
        + "form = excluded.form, header = excluded.header, signature = excluded.signature",
        log.Number, tombstone.Header.Seq, tombstone.Id.Hash.ToArray(), tombstone.PayloadList,
        tombstone.SignedHeader.HeaderBytes, tombstone.SignedHeader.Signature);

    /// <summary>Reads the erasures of all logs of a topic, one by one.</summary>
    public static IEnumerable<Erasure> ReadAll(SqlSession session, SqlTopic topic)
    {
        // Most stores have none, and the queries below visit every log.
        if (session.Scalar("SELECT 1 FROM tombstones LIMIT 1") is null)
        {
            return [];
        }

        var logs = session
            .Rows(
                $"SELECT number, {SqlRowMapper.LogColumns} FROM logs WHERE topic = ?1 "
                + "AND EXISTS(SELECT 1 FROM tombstones WHERE log = logs.number)",
                topic.Number)
            .ToDictionary(row => row.GetInt64(0), row => SqlRowMapper.Log(row, 1));
        return session
            .Rows(
                "SELECT seq, id, form, log FROM tombstones "
                + "WHERE log IN (SELECT number FROM logs WHERE topic = ?1)",
                topic.Number)
            .Select(row => ErasureIn(row, logs[row.GetInt64(3)]))
            .OfType<Erasure>();
    }

    public static ImmutableArray<LogId> ReadLogs(SqlSession session, TopicId topic) =>
    [
        .. session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns} FROM logs "
                + $"WHERE topic = {SqlQueries.TopicNumber} "
                + "AND EXISTS(SELECT 1 FROM tombstones WHERE log = logs.number)",
                topic.Hash.ToArray())
            .Select(row => SqlRowMapper.Log(row, 0)),
    ];

    public static ImmutableArray<Erasure> ReadErasures(
        SqlSession session, TopicId topic, LogId log, SeqRange slots, int max) =>
    [
        .. session
            .Rows(
                $"SELECT seq, id, form {FromSlots} ORDER BY seq LIMIT ?8",
                [.. SqlQueries.Key(topic, log, slots), Math.Max(max, 0)])
            .Select(row => ErasureIn(row, log))
            .OfType<Erasure>(),
    ];

    /// <summary>Leaves out damaged tombstones, which no peer would accept.</summary>
    public static ImmutableArray<Entry> Read(
        SqlSession session, TopicId topic, LogId log, SeqRange slots, int max, int bytesMax) =>
    [
        .. session
            .Rows(
                $"SELECT id, header, signature, form {FromSlots} ORDER BY seq LIMIT ?8",
                [.. SqlQueries.Key(topic, log, slots), Math.Max(max, 0)])
            .Select(row => SqlRowMapper.IntactHeader(row) is { } header
                ? new Entry(header, SqlRowMapper.Bytes(row, 3))
                : null)
            .OfType<Entry>()
            .Page(tombstone => tombstone.Size, max, bytesMax),
    ];

    public static ErasureSlot LookUp(SqlSession session, TopicId topic, Dot dot)
    {
        var only = new SeqRange(dot.Seq, dot.Seq);
        var slot = session
            .Rows(
                "SELECT id, header, signature, payload_count FROM entries "
                + $"WHERE {SqlQueries.InSlots}",
                SqlQueries.Key(topic, dot.Log, only))
            .Select(row => new ErasureSlot(dot)
            {
                Held = SqlRowMapper.Id(row, 0),
                Header = SqlRowMapper.IntactHeader(row),
                HasPayloads = row.GetInt64(3) > 0,
            })
            .FirstOrDefault() ?? new(dot);
        return slot with
        {
            Recorded = ReadErasures(session, topic, dot.Log, only, 1).FirstOrDefault(),
        };
    }

    private static Erasure? ErasureIn(DbDataReader row, LogId log) => Erasure.Of(
        new(log, row.GetInt64(0)), SqlRowMapper.Id(row, 1), SqlRowMapper.Bytes(row, 2));
}
