namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Translates the positions of an old seat into the shared order. Use it within one snapshot.
/// </summary>
internal sealed class OldOrder(SqlSession session, OldTopic old, long topic)
{
    private readonly Dictionary<LogId, StoredLog> _old = old.ReadLogs(session);
    private readonly Dictionary<LogId, StoredLog> _shared = StoredLog.ReadAll(session, "", topic);

    public DeliveryHistory OldHistory { get; } = ReadHistory(session, old.Prefix, old.Number);

    public DeliveryHistory History { get; } = ReadHistory(session, "", topic);

    /// <summary>Finds where a reader continues that has handled all up to an old position.
    /// </summary>
    public ReaderPlace Convert(long position)
    {
        var handled = ReadHandled(position);
        var next = FindFirstUnhandled(handled, _shared.Values);
        var hasMissed = OldHistory.ForgottenTo > position || _shared.Any(log => !log.Value.Gone
            .Except(handled.GetValueOrDefault(log.Key, IntervalSet.Empty))
            .Except(_old.GetValueOrDefault(log.Key)?.Gone ?? IntervalSet.Empty).IsEmpty);
        var deletedTo = hasMissed ? 0 : History.ForgottenTo;
        var (after, entry) = FindLastBefore(next);
        var ahead = FindAhead(handled, after);
        return new(after, entry)
        {
            DeletedTo = deletedTo,
            IsBeforeOnlyDeleted = after < deletedTo && deletedTo < next,
            Ahead = MessageFrontier.Of(
                from log in ahead.Keys
                let key = LogKey.Of(log)
                from slots in handled[log]
                select MessageRange.Of(key, slots)),
            Until = ahead.Values.DefaultIfEmpty().Max(),
            HasWithdrawn =
                handled.Any(log => log.Value.Last >= _shared.GetValueOrDefault(log.Key)?.End),
        };
    }

    /// <summary>The same for a reader that is concerned only with the entries of the seat's key.
    /// </summary>
    public long ConvertForOwnEntries(long position) => FindLastBefore(FindFirstUnhandled(
        ReadHandled(position),
        _shared.Values.Where(log => log.Record.Log.Author == old.Seat.Did))).Position;

    /// <summary>Returns the entry at an old position; null if it was deleted or withdrawn.
    /// </summary>
    public (Dot Dot, EntryId Id)? FindOld(long position) => session
        .Rows(
            $"SELECT e.seq, e.id, {SqlRowMapper.LogColumns} FROM {old.Prefix}entries e "
            + $"JOIN {old.Prefix}logs o ON o.number = e.log "
            + $"WHERE e.topic = {old.Number} AND e.position = {position}")
        .Select(row => ((Dot, EntryId)?)(
            new(SqlRowMapper.Log(row, 2), row.GetInt64(0)), SqlRowMapper.Id(row, 1)))
        .FirstOrDefault();

    /// <summary>
    /// Returns for each old position the shared one of its entry, which is 0 if there is none, and
    /// the shared one by which all entries up to it have come.
    /// </summary>
    public Dictionary<long, (long Same, long Reached)> Map(IEnumerable<long> positions)
    {
        long[] highs = [.. positions.Distinct().Order()];
        long[] lows = [.. highs.Prepend(0).SkipLast(1)];
        Dictionary<long, (long, long)> map = [];
        var reached = 0L;
        foreach (var row in session.Rows(
            "SELECT r.high, coalesce(m.same, 0), coalesce(m.reached, 0) "
            + "FROM unnest(?1, ?2) r(low, high) CROSS JOIN LATERAL (SELECT max(c.position) "
            + "FILTER (WHERE e.position = r.high) AS same, max(c.position) AS reached "
            + $"FROM {old.Prefix}entries e JOIN {old.Prefix}logs o ON o.number = e.log "
            + $"JOIN logs n ON n.topic = {topic} AND {OldTopic.IsSameLog} "
            + "JOIN entries c ON c.log = n.number AND c.seq = e.seq "
            + $"WHERE e.topic = {old.Number} AND e.position > r.low AND e.position <= r.high "
            + "AND c.position + 0 > 0) m ORDER BY r.high",
            lows, highs))
        {
            reached = Math.Max(reached, row.GetInt64(2));
            map[row.GetInt64(0)] = (row.GetInt64(1), reached);
        }

        return map;
    }

    private static DeliveryHistory ReadHistory(SqlSession session, string prefix, long topic) =>
        session
            .Rows(
                $"SELECT history, taken_back, forgotten, forgotten_to FROM {prefix}topics "
                + $"WHERE number = {topic}")
            .Select(row => new DeliveryHistory(
                System.Convert.ToHexString(SqlRowMapper.Bytes(row, 0)), row.GetInt64(1),
                row.GetInt64(2), row.GetInt64(3)))
            .Single();

    /// <summary>
    /// A log is delivered in the order of its slots, except for late entries. What the seat has
    /// deleted counts as handled, because the reader would never have got it there either.
    /// </summary>
    private Dictionary<LogId, IntervalSet> ReadHandled(long position)
    {
        var last = session
            .Rows(
                $"SELECT o.number, coalesce((SELECT seq FROM {old.Prefix}entries "
                + $"WHERE log = o.number AND position + 0 BETWEEN 1 AND {position} "
                + $"ORDER BY seq DESC LIMIT 1), 0) FROM {old.Prefix}logs o "
                + $"WHERE o.topic = {old.Number}")
            .ToDictionary(row => row.GetInt64(0), row => row.GetInt64(1));
        var late = session
            .Rows(
                $"SELECT e.log, e.seq FROM {old.Prefix}late l JOIN {old.Prefix}entries e "
                + "ON e.topic = l.topic AND e.position = l.position "
                + $"WHERE l.topic = {old.Number} AND l.position > {position}")
            .Select(row => (Log: row.GetInt64(0), Seq: row.GetInt64(1)))
            .ToLookup(entry => entry.Log, entry => new SeqRange(entry.Seq, entry.Seq));
        return _old.ToDictionary(
            log => log.Key,
            log => IntervalSet.UpTo(Math.Max(last[log.Value.Number], log.Value.Record.Floor - 1))
                .Except(log.Value.Record.Lost).Except(IntervalSet.Of(late[log.Value.Number])));
    }

    /// <summary>Returns the highest number if the reader has handled all entries of these logs.
    /// </summary>
    private long FindFirstUnhandled(
        Dictionary<LogId, IntervalSet> handled, IEnumerable<StoredLog> logs)
    {
        var open = (
            from log in logs
            from slots in IntervalSet.UpTo(log.Record.Delivered)
                .Except(handled.GetValueOrDefault(log.Record.Log, IntervalSet.Empty))
            select (log.Number, slots.First, slots.Last)).ToList();
        return (long?)session.Scalar(
            "SELECT min(e.position) FROM unnest(?1, ?2, ?3) r(log, low, high) JOIN entries e "
            + "ON e.log = r.log AND e.seq BETWEEN r.low AND r.high WHERE e.position + 0 > 0",
            open.Select(r => r.Number).ToArray(), open.Select(r => r.First).ToArray(),
            open.Select(r => r.Last).ToArray()) ?? long.MaxValue;
    }

    private (long Position, EntryId Entry) FindLastBefore(long position) => session
        .Rows(
            $"SELECT position, id FROM entries WHERE topic = {topic} AND position > 0 "
            + $"AND position < {position} ORDER BY position DESC LIMIT 1")
        .Select(row => (row.GetInt64(0), SqlRowMapper.Id(row, 1))).FirstOrDefault();

    /// <summary>
    /// Returns the logs that can have handled entries after a shared position, each with a position
    /// after which it has none. That is unknown while a running seat is ahead of the shared store.
    /// </summary>
    private Dictionary<LogId, long> FindAhead(Dictionary<LogId, IntervalSet> handled, long after)
    {
        var later = session
            .Rows(
                $"SELECT log, min(seq), max(position) FROM entries WHERE topic = {topic} "
                + $"AND position > {after} GROUP BY log")
            .ToDictionary(row => row.GetInt64(0), row => (row.GetInt64(1), row.GetInt64(2)));
        Dictionary<LogId, long> ahead = [];
        foreach (var (log, slots) in handled.Where(log => !log.Value.IsEmpty))
        {
            var own = _shared.GetValueOrDefault(log);
            if (own is null || own.Record.Head < slots.Last
                || (own.Record.Delivered < slots.Last && !own.Gone.Contains(slots.Last)))
            {
                ahead[log] = long.MaxValue;
            }
            else if (later.TryGetValue(own.Number, out var found) && found.Item1 <= slots.Last)
            {
                ahead[log] = found.Item2;
            }
        }

        return ahead;
    }
}

/// <summary>Where a reader of an old seat continues in the shared order.</summary>
/// <param name="AtEntry">The last entry up to which it has handled everything; 0 for none.</param>
/// <param name="Entry">The id of that entry.</param>
internal sealed record ReaderPlace(long AtEntry, EntryId Entry)
{
    /// <summary>Includes the positions after that entry whose entries it had before their deletion.
    /// </summary>
    public long Position => IsBeforeOnlyDeleted ? DeletedTo : AtEntry;

    public required bool IsBeforeOnlyDeleted { get; init; }

    /// <summary>The reader has missed none of the deleted entries up to this position.</summary>
    public required long DeletedTo { get; init; }

    /// <summary>Includes all that it has handled after its position.</summary>
    public required MessageFrontier Ahead { get; init; }

    /// <summary>None of that lies after this position.</summary>
    public required long Until { get; init; }

    /// <summary>Whether it has handled entries that the shared store has withdrawn.</summary>
    public required bool HasWithdrawn { get; init; }
}
