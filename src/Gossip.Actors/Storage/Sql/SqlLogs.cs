using System.Data.Common;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// The logs of one topic as the writer knows them. A log is read when it is first needed, so
/// finished logs stay in the database.
/// </summary>
internal sealed class SqlLogs(SqlSession session, long topic)
{
    /// <summary>Beyond this, one query for all logs is cheaper than a round trip for each.
    /// </summary>
    public const int SingleReadsMax = 64;

    private const string Query =
        $"SELECT {SqlRowMapper.LogColumns}, number, closed_at, entries, payloads, bytes, "
        + "oldest, newest, floor_max, policy_end FROM logs WHERE topic = ?1";

    private const string QueryForOne = Query
        + " AND author = ?2 AND incarnation = ?3 AND admission_seq = ?4 AND admission_id = ?5";

    private readonly Dictionary<LogId, SqlLog> _known = [];
    private bool _knowsAll;

    /// <summary>Other nodes add logs to a shared store at any time.</summary>
    private bool MayLack => !_knowsAll || session is ISharedSession;

    public SqlLog this[LogId id] =>
        Find(id) ?? throw new KeyNotFoundException($"The log {id} is not stored.");

    public void Add(LogId id, SqlLog log) => _known.Add(id, log);

    /// <summary>Whether the log has been read, so that finding it takes no query.</summary>
    public bool Knows(LogId id) => _known.ContainsKey(id);

    public SqlLog? Find(LogId id)
    {
        if (MayLack && !_known.ContainsKey(id))
        {
            AddRows(session.Rows(QueryForOne, [topic, .. SqlRowMapper.Key(id)]));
        }

        return _known.GetValueOrDefault(id);
    }

    public IReadOnlyDictionary<LogId, SqlLog> ReadAll()
    {
        AddRows(MayLack ? session.Rows(Query, topic) : []);
        _knowsAll = true;
        return _known;
    }

    private void AddRows(IEnumerable<DbDataReader> rows)
    {
        foreach (var row in rows)
        {
            _known.TryAdd(SqlRowMapper.Log(row, 0), new(row.GetInt64(4))
            {
                ClosedAt = row.IsDBNull(5) ? null : row.GetInt64(5),
                Tally = SqlRowMapper.Tally(row, 6),
                FloorMax = row.GetInt64(11),
                PolicyEnd = row.IsDBNull(12) ? null : row.GetInt64(12),
            });
        }
    }
}
