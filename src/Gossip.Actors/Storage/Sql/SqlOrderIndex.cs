using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Searches the indexes by slot and by position. The index of times is sparse: each segment records
/// the latest time that its author wrote into it, so that no entry needs another row.
/// </summary>
internal sealed class SqlOrderIndex(SqlReaders reads) : IOrderIndex
{
    private const string OfTopic = $"topic = {SqlQueries.TopicNumber}";

    private const string NextInOrder =
        "SELECT seq, position FROM entries WHERE log = ?1 AND seq >= ?2 AND seq <= ?3 "
        + "AND position > 0 AND NOT EXISTS(SELECT 1 FROM late WHERE late.topic = entries.topic "
        + "AND late.position = entries.position) ORDER BY seq LIMIT 1";

    // CROSS JOIN makes SQLite begin with the late entries, which are few.
    private const string LateAfter =
        "SELECT entries.log, entries.seq FROM late CROSS JOIN entries "
        + $"WHERE late.{OfTopic} AND late.position > ?2 "
        + "AND entries.topic = late.topic AND entries.position = late.position";

    private const string FirstSince =
        $"SELECT {SqlRowMapper.LogColumns}, (SELECT e.seq FROM entries e "
        + "WHERE e.log = logs.number AND e.time >= ?2 AND e.seq >= (SELECT min(s.number) * 1024 "
        + "FROM segments s WHERE s.log = logs.number AND s.latest >= ?2) ORDER BY e.seq LIMIT 1) "
        + $"FROM logs WHERE {OfTopic} AND newest >= ?2";

    private const string Before =
        $"SELECT position, payload_count, size FROM entries WHERE {OfTopic} "
        + "AND position > 0 AND position < ?2 ORDER BY position DESC LIMIT ?3";

    private const string CountsByPosition =
        $"SELECT position, payload_count, time FROM entries WHERE {OfTopic} "
        + "AND position >= ?2 ORDER BY position LIMIT ?3";

    private const string CountsBySlot =
        $"SELECT seq, payload_count, time FROM entries WHERE {SqlQueries.InSlots} "
        + "ORDER BY seq LIMIT ?8";

    public Task<ImmutableArray<(LogId Log, SeqRange Slots)>> SlotsAfterAsync(
        TopicId topic, long position, CancellationToken stop) =>
        reads.ReadAsync(topic, session => SlotsAfter(session, topic, position), stop);

    public Task<ImmutableArray<Dot>> FirstSinceAsync(
        TopicId topic, long time, CancellationToken stop) => reads.ReadAsync(
        topic,
        session => session.Rows(FirstSince, topic.Hash.ToArray(), time)
            .Where(row => !row.IsDBNull(4))
            .Select(row => new Dot(SqlRowMapper.Log(row, 0), row.GetInt64(4)))
            .ToImmutableArray(),
        stop);

    public Task<ImmutableArray<EntryOutline>> BeforeAsync(
        TopicId topic, long position, int max, CancellationToken stop) => reads.ReadAsync(
        topic,
        session => session.Rows(Before, topic.Hash.ToArray(), position, (long)max)
            .Select(row => new EntryOutline(
                row.GetInt64(0), (int)row.GetInt64(1), (int)row.GetInt64(2)))
            .ToImmutableArray(),
        stop);

    public Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, SeqRange positions, CancellationToken stop) => ReadCountsAsync(
        topic, CountsByPosition,
        [topic.Hash.ToArray(), positions.First, (long)MessageTally.PageOf(positions)], stop);

    public Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop) => ReadCountsAsync(
        topic, CountsBySlot,
        [.. SqlQueries.Key(topic, log, slots), (long)MessageTally.PageOf(slots)], stop);

    private Task<ImmutableArray<EntryCount>> ReadCountsAsync(
        TopicId topic, string query, object?[] values, CancellationToken stop) => reads.ReadAsync(
        topic,
        session => session.Rows(query, values)
            .Select(row => new EntryCount(row.GetInt64(0), (int)row.GetInt64(1), row.GetInt64(2)))
            .ToImmutableArray(),
        stop);

    private static ImmutableArray<(LogId Log, SeqRange Slots)> SlotsAfter(
        SqlSession session, TopicId topic, long position)
    {
        session.Begin(writes: false);
        var logs = session
            .Rows(
                $"SELECT {SqlRowMapper.LogColumns}, number, delivered FROM logs WHERE {OfTopic}",
                topic.Hash.ToArray())
            .ToDictionary(
                row => row.GetInt64(4),
                row => (Id: SqlRowMapper.Log(row, 0), Delivered: row.GetInt64(5)));
        var slots = session.Rows(LateAfter, topic.Hash.ToArray(), position)
            .Select(row => (
                logs[row.GetInt64(0)].Id, new SeqRange(row.GetInt64(1), row.GetInt64(1))))
            .ToList();
        foreach (var (number, (id, delivered)) in logs)
        {
            if (FirstAfter(session, number, delivered, position) is { } first)
            {
                slots.Add((id, new(first, Dot.SeqMax)));
            }
        }

        session.Commit();
        return [.. slots];
    }

    /// <summary>A binary search: apart from late entries, positions rise with the slots.</summary>
    private static long? FirstAfter(SqlSession session, long log, long delivered, long position)
    {
        long? first = null;

        // It begins with the last slot, which settles a log that has nothing after the position.
        for (var (low, high, probe) = (1L, delivered, delivered);
            low <= high;
            probe = (low + high) / 2)
        {
            var (seq, placed) = session.Rows(NextInOrder, log, probe, high)
                .Select(row => (row.GetInt64(0), row.GetInt64(1)))
                .FirstOrDefault();
            if (seq != 0 && placed <= position)
            {
                low = seq + 1;
            }
            else
            {
                (first, high) = (seq == 0 ? first : seq, probe - 1);
            }
        }

        return first;
    }
}
