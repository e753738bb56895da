namespace Gossip.Actors.Protocol.Logs.Slots;

/// <summary>
/// Slots of a log that no peer could serve, with the entries held beside them. An entry that still
/// arrives must fit those, or the log is forked there.
/// </summary>
internal sealed class UnrecoverableSlots
{
    private readonly LogId _log;
    private readonly SortedDictionary<long, OutOfOrderEntry> _edges = [];

    public UnrecoverableSlots(LogId log) => _log = log;

    public UnrecoverableSlots(LogId log, IntervalSet slots, IEnumerable<OutOfOrderEntry> edges)
    {
        (_log, Slots) = (log, slots);
        foreach (var edge in edges)
        {
            _edges.Add(edge.Dot.Seq, edge);
        }
    }

    public IntervalSet Slots { get; private set; } = IntervalSet.Empty;

    /// <summary>The id of an entry beside an unrecoverable slot.</summary>
    public EntryId? IdAt(long seq) => _edges.TryGetValue(seq, out var edge) ? edge.Id : null;

    /// <summary>Whether the entry after this slot names another id in it.</summary>
    public bool Denies(long seq, EntryId id) =>
        Slots.Contains(seq) && _edges.TryGetValue(seq + 1, out var after) && after.Prev != id;

    public void Add(SeqRange slots, OutOfOrderEntry? below, OutOfOrderEntry? above)
    {
        Slots = Slots.Add(slots);
        foreach (var edge in new[] { below, above })
        {
            if (edge is { } known)
            {
                _edges.TryAdd(known.Dot.Seq, known);
            }
        }
    }

    /// <summary>Records an entry that arrived late; false when it was not missing.</summary>
    public bool Find(Header header, EntryId id)
    {
        var seq = header.Seq;
        if (!Slots.Contains(seq))
        {
            return false;
        }

        Slots = Slots.Except(IntervalSet.Of(new SeqRange(seq, seq)));
        _edges[seq] = new(new(_log, seq), id, header.Prev);
        Forget(s => s >= seq - 1 && s <= seq + 1);
        return true;
    }

    /// <summary>Drops all slots outside this range.</summary>
    public void Keep(long first, long last)
    {
        Slots = Slots.Within(first, last);
        Forget(_ => true);
    }

    /// <summary>Drops the entries that border no unrecoverable slot any more.</summary>
    private void Forget(Func<long, bool> which)
    {
        foreach (var seq in _edges.Keys.Where(which)
            .Where(s => !Slots.Contains(s - 1) && !Slots.Contains(s + 1)).ToArray())
        {
            _edges.Remove(seq);
        }
    }
}
