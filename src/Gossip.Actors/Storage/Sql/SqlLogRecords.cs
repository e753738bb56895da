using System.Collections.Immutable;
using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads the records of all logs of a topic, of which there can be very many.</summary>
internal static class SqlLogRecords
{
    public const string IslandsQuery =
        "SELECT seq, id, prev FROM entries WHERE log = ?1 AND seq > ?2 AND seq < ?3 ORDER BY seq";

    private const string EdgeQuery =
        "SELECT seq, id, prev FROM entries WHERE log = ?1 AND seq = ?2";

    /// <summary>
    /// Most logs meet this condition, which determines half of their columns. Each column that the
    /// driver reads costs several calls into SQLite.
    /// </summary>
    private const string IsPlain = "delivered = head AND delivered_id = head_id "
        + "AND floor_max = floor AND lost = '' AND skipped = '' "
        + "AND proof_first IS NULL AND policy_end IS NULL";

    private const string HasIslands =
        "head < coalesce((SELECT max(seq) FROM entries WHERE log = logs.number), 0)";

    private const string Query =
        $"SELECT {IsPlain}, {HasIslands}, {SqlRowMapper.RecordColumns} FROM logs WHERE topic = ?1";

    /// <summary>Returns the records in the order of their logs, and the out-of-order entries.
    /// </summary>
    /// <param name="session">The writer.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="changedAfter">In a shared store, selects the logs of later changes.</param>
    public static (ImmutableArray<LogRecord> Records, ImmutableArray<OutOfOrderEntry> Islands) Read(
        SqlSession session, SqlTopic topic, long? changedAfter = null)
    {
        const int FirstColumn = 2;
        var withIslands = new HashSet<LogId>();
        var firstLogs = new Dictionary<(Did, InvitationId), LogId>();
        var records = new List<LogRecord>();
        var rows = changedAfter is null
            ? session.Rows(Query, topic.Number)
            : session.Rows($"{Query} AND changed > ?2", topic.Number, changedAfter);
        foreach (var row in rows)
        {
            var (isPlain, hasIslands) = (row.GetBoolean(0), row.GetBoolean(1));
            var log = Share(SqlRowMapper.Log(row, FirstColumn));
            records.Add(isPlain
                ? SqlRowMapper.PlainRecord(row, FirstColumn, log)
                : SqlRowMapper.Record(row, FirstColumn, log));
            if (hasIslands)
            {
                withIslands.Add(log);
            }
        }

        ImmutableArray<LogRecord> sorted = [.. records.OrderBy(record => record.Log)];
        var islands = sorted.Where(log => !log.Lost.IsEmpty || withIslands.Contains(log.Log))
            .SelectMany(log => ReadIslands(session, topic.Logs[log.Log].Number, log));
        return (sorted, [.. islands]);

        // The logs of one author share its key and its invitation in memory.
        LogId Share(LogId log)
        {
            if (firstLogs.TryGetValue((log.Author, log.Invitation), out var first))
            {
                return first with { Incarnation = log.Incarnation };
            }

            firstLogs.Add((log.Author, log.Invitation), log);
            return log;
        }
    }

    /// <summary>Reads out-of-order entries: those above the head, and the edges.</summary>
    private static IEnumerable<OutOfOrderEntry> ReadIslands(
        SqlSession session, long log, LogRecord record) => session
        .Rows(IslandsQuery, log, record.Head, record.ClosedAt ?? long.MaxValue)
        .Select(row => Island(record.Log, row))
        .Concat(record.Edges.SelectMany(seq => session
            .Rows(EdgeQuery, log, seq)
            .Select(row => Island(record.Log, row))));

    private static OutOfOrderEntry Island(LogId log, DbDataReader row) =>
        new(new(log, row.GetInt64(0)), SqlRowMapper.Id(row, 1), SqlRowMapper.Id(row, 2));
}
