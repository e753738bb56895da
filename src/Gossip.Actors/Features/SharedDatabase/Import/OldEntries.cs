using System.Collections.Immutable;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// What one old seat had of a topic beyond the shared store, at the moment of its creation. The
/// seat's instance may be running, and what it adds later does not count.
/// </summary>
internal sealed class OldEntries
{
    private readonly OldTopic _old;
    private readonly long _topic;
    private readonly long _lastEntry;
    private readonly Dictionary<LogId, StoredLog> _logs;

    /// <param name="session">Its transaction sees one moment.</param>
    /// <param name="old">The topic in the old seat.</param>
    /// <param name="topic">The number of the topic in the shared store.</param>
    public OldEntries(SqlSession session, OldTopic old, long topic)
    {
        old.ThrowIfLeft(session);
        (_old, _topic, _logs) = (old, topic, old.ReadLogs(session));
        _lastEntry = (long?)session.Scalar($"SELECT max(number) FROM {old.Prefix}entries") ?? 0;
        var shared = StoredLog.ReadAll(session, "", topic);
        var rows = ListRows(session, shared);
        Tombstones = ReadTombstones(session, shared);
        Proofs = [.. ListClosures(shared), .. FindForks(session)];
        FirstTime = rows.Count == 0 ? 0 : rows[0].Time;
        Count = Math.Max(rows.Count, CountUndelivered(shared)) + Tombstones.Count + Proofs.Length;
    }

    public List<Entry> Tombstones { get; }

    public ImmutableArray<ClosureProof> Proofs { get; }

    /// <summary>When the first missing entry was written.</summary>
    public long FirstTime { get; }

    /// <summary>Is 0 if the shared store had everything.</summary>
    public long Count { get; }

    /// <summary>Counts what the shared store lacks now, or has not delivered.</summary>
    public long CountMissing(SqlSession session)
    {
        var shared = StoredLog.ReadAll(session, "", _topic);
        return Math.Max(ListRows(session, shared).Count, CountUndelivered(shared))
            + ReadTombstones(session, shared).Select(entry => entry.Id)
                .Intersect(Tombstones.Select(entry => entry.Id)).Count()
            + ListClosures(shared).Count() + FindForks(session).Length;
    }

    /// <summary>Lists the entries that the shared store lacks now, in the seat's order.</summary>
    public List<(long Number, long Size, long Time)> ListMissing(SqlSession session) =>
        ListRows(session, StoredLog.ReadAll(session, "", _topic));

    /// <summary>Leaves out damaged entries, which thus remain missing.</summary>
    public List<(Entry Entry, EntryAge Age)> Read(SqlSession session, long[] numbers)
    {
        var prefix = _old.Prefix;
        var arrival = _old.JoinArrival(session, "coalesce(a.arrived, e.arrival)");
        List<(Entry, EntryAge)> page = [];
        foreach (var row in session.Rows(
            "SELECT e.id, e.header, e.signature, e.number, e.payloads, e.checksum, "
            + $"coalesce(a.expiry_age, 0), coalesce(a.order_age, 0), {OldRows.Now} - arrived.time "
            + "FROM unnest(?1) WITH ORDINALITY wanted(number, place) "
            + $"JOIN {prefix}entries e ON e.number = wanted.number "
            + $"LEFT JOIN LATERAL (SELECT * FROM {prefix}entry_ages WHERE log = e.log "
            + $"AND high >= e.seq ORDER BY high LIMIT 1) a ON a.low <= e.seq {arrival} "
            + "ORDER BY wanted.place",
            numbers))
        {
            try
            {
                var age = new EntryAge(row.GetInt64(6), row.GetInt64(7));
                page.Add((
                    SqlRowMapper.Entry(row, 0, files: null),
                    age.After(Math.Max(0, row.GetInt64(8)), EntryAge.Max)));
            }
            catch (DamagedRowException)
            {
                // Another seat may have an intact copy.
            }
        }

        return page;
    }

    /// <summary>Lists the slots that the seat has deleted or given up.</summary>
    public List<DeletedSlots> ReadDeleted(SqlSession session)
    {
        var heads = session
            .Rows(
                $"SELECT h.id, h.header, h.signature FROM {_old.Prefix}logs o "
                + $"JOIN {_old.Prefix}deleted_heads h ON h.log = o.number AND h.seq = o.head "
                + $"WHERE o.topic = {_old.Number}")
            .Select(SqlRowMapper.IntactHeader).OfType<SignedHeader>()
            .ToDictionary(head => head.Header.Log);
        return
        [
            .. from log in _logs
               let slots = log.Value.Gone
               where !slots.IsEmpty
               select new DeletedSlots(log.Key, slots, heads.GetValueOrDefault(log.Key)),
        ];
    }

    private IEnumerable<ClosureProof> ListClosures(Dictionary<LogId, StoredLog> shared) =>
        from log in _logs
        let closure = log.Value.Record.Closure
        where closure?.Slot < (shared.GetValueOrDefault(log.Key)?.End ?? long.MaxValue)
        select closure!.Proof;

    private long CountUndelivered(Dictionary<LogId, StoredLog> shared) => _logs.Values.Sum(log =>
    {
        var own = shared.GetValueOrDefault(log.Record.Log);
        var first = Math.Max((own?.Record.Delivered ?? 0) + 1, own?.Record.Floor ?? 1);
        return IntervalSet.UpTo(log.Record.Delivered).Except(log.Gone)
            .Within(first, (own?.End ?? log.End) - 1).Slots;
    });

    private List<(long Number, long Size, long Time)> ListRows(
        SqlSession session, Dictionary<LogId, StoredLog> shared)
    {
        var wanted = (
            from log in _logs.Values
            let own = shared.GetValueOrDefault(log.Record.Log)
            let covered = own is null
                ? IntervalSet.Empty
                : IntervalSet.UpTo(own.Record.Head).Except(own.Record.Lost)
            from slots in IntervalSet.UpTo(Math.Min(log.End, own?.End ?? log.End) - 1)
                .Except(covered)
            select (log.Number, Shared: own?.Number ?? 0, slots)).ToList();
        return
        [
            .. session
                .Rows(
                    "SELECT e.number, e.size, e.time "
                    + "FROM unnest(?1, ?2, ?3, ?4) w(log, shared, low, high) "
                    + $"JOIN {_old.Prefix}entries e ON e.log = w.log "
                    + $"AND e.seq BETWEEN w.low AND w.high WHERE e.number + 0 <= {_lastEntry} "
                    + "AND (SELECT 1 FROM entries c "
                    + "WHERE c.log = w.shared AND c.seq = e.seq) IS NULL "
                    + "ORDER BY abs(e.position), e.number",
                    wanted.Select(w => w.Number).ToArray(), wanted.Select(w => w.Shared).ToArray(),
                    wanted.Select(w => w.slots.First).ToArray(),
                    wanted.Select(w => w.slots.Last).ToArray())
                .Select(row => (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2))),
        ];
    }

    private List<Entry> ReadTombstones(SqlSession session, Dictionary<LogId, StoredLog> shared) =>
    [
        .. from row in session.Rows(
               $"SELECT t.id, t.header, t.signature, t.form FROM {_old.Prefix}logs o "
               + $"LEFT JOIN logs n ON n.topic = {_topic} AND {OldTopic.IsSameLog} "
               + $"JOIN {_old.Prefix}tombstones t ON t.log = o.number "
               + $"WHERE o.topic = {_old.Number} "
               + "AND (SELECT 1 FROM tombstones c WHERE c.log = n.number AND c.seq = t.seq) "
               + "IS NULL")
           let header = SqlRowMapper.IntactHeader(row)
           where header is not null
           let dot = header!.Header.Dot
           where dot.Seq < _logs[dot.Log].End
               && dot.Seq < (shared.GetValueOrDefault(dot.Log)?.End ?? long.MaxValue)
           select new Entry(header!, SqlRowMapper.Bytes(row, 3)),
    ];

    /// <summary>
    /// Proves the forks of which the seat and the shared store have different branches. Each entry
    /// names the one before it, so only the last common slot is compared.
    /// </summary>
    private ImmutableArray<ClosureProof> FindForks(SqlSession session) =>
    [
        .. session
            .Rows(
                $"SELECT e.header, e.signature, c.header, c.signature FROM {_old.JoinLogs(_topic)} "
                + $"JOIN {_old.Prefix}entries e ON e.log = o.number "
                + "AND e.seq = least(o.head, n.head) "
                + "JOIN entries c ON c.log = n.number AND c.seq = e.seq WHERE c.id <> e.id")
            .Select(row => new ClosureProof(
                SqlRowMapper.Header(SqlRowMapper.Bytes(row, 0), SqlRowMapper.Bytes(row, 1)),
                SqlRowMapper.Header(SqlRowMapper.Bytes(row, 2), SqlRowMapper.Bytes(row, 3)))),
    ];
}
