using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Reads the records of all logs of a topic, of which there can be very many.</summary>
internal static class SqlLogRecords
{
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

    /// <summary>Returns the records, and the logs that have entries above their head.</summary>
    public static (ImmutableArray<LogRecord> Records, HashSet<LogId> WithIslands) Read(
        SqlSession session, long topic)
    {
        const int FirstColumn = 2;
        var withIslands = new HashSet<LogId>();
        var firstLogs = new Dictionary<(Did, InvitationId), LogId>();
        var records = new List<LogRecord>();
        foreach (var row in session.Rows(Query, topic))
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

        return ([.. records.OrderBy(record => record.Log)], withIslands);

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
}
