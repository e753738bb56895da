namespace Gossip.Actors.Storage.Memory;

/// <summary>Entries of one log in a <see cref="MemoryTopic"/>, in seq order.</summary>
internal sealed class MemoryLog(LogId log, SegmentLength segmentLength)
{
    private SortedList<long, Entry> _entries = [];
    private readonly Dictionary<long, long> _positions = [];
    private readonly HashSet<long> _withdrawn = [];
    private readonly Dictionary<long, DatedEntry> _arrivals = [];
    private readonly SortedDictionary<long, Segment> _segments = [];

    public LogRecord Record { get; private set; } = new() { Log = log };

    public SortedList<long, Entry> Tombstones { get; } = [];

    public SignedHeader? DeletedHead { get; set; }

    public LogStatistics Tally { get; private set; }

    public bool Holds(long seq) => _entries.ContainsKey(seq);

    public bool IsPlaced(long seq) => _positions.ContainsKey(seq);

    public bool IsDisputed(long seq) => Record.ClosedAt is { } end && seq >= end;

    /// <summary>Position, 0 if it has none, and time of arrival of an entry.</summary>
    public (long Position, long ArrivedAt) PlaceOf(long seq) =>
        (_positions.GetValueOrDefault(seq), _arrivals[seq].Stamped);

    /// <summary>Gives an entry its position; true if it had one that was withdrawn.</summary>
    public bool Place(long seq, long position)
    {
        _positions.Add(seq, position);
        return _withdrawn.Remove(seq);
    }

    public Entry this[long seq] => _entries[seq];

    public IEnumerable<Entry> From(long first) => _entries.From(first);

    public IEnumerable<Segment> Segments => _segments.Values.Select(s => s with
    {
        CanGo = s.FloorAbove <= Math.Min(Record.Delivered, Record.Head),
        IdleFloor = IdleFloorOf(s),
    });

    /// <summary>Whether retention has deleted all but the last entry.</summary>
    public bool IsFinished =>
        _entries.Count == 1 && Math.Min(Record.FloorMax, Record.Delivered) >= Record.Head
        && Holds(Record.Head);

    /// <summary>Null for a policy log, and for a log without entries above its floor.</summary>
    public DeletableRange? Deletable =>
        From(Record.FloorMax).FirstOrDefault() is { Header.IsPolicy: false } first
            ? new(DateOf(first), Record.FloorMax, Math.Min(Record.Delivered, Record.Head))
            : null;

    public DatedEntry DateOf(Entry entry) => _arrivals[entry.Dot.Seq] with
    {
        Bytes = entry.Size,
        Position = PositionOf(entry.Dot.Seq) ?? 0,
    };

    public void Follow(ClockLeap leap)
    {
        foreach (var (seq, date) in leap.ForEntries.By == 0 ? [] : _arrivals.ToArray())
        {
            _arrivals[seq] = date with { Arrived = leap.ForEntries.Move(date.Arrived) };
        }

        foreach (var (number, segment) in _segments.ToArray())
        {
            _segments[number] = segment with { Newest = leap.Move(segment.Newest) };
        }
    }

    public void Add(Entry entry, long arrived, TimeSpan elapsed, EntryAge age)
    {
        var seq = entry.Header.Seq;
        var number = segmentLength.NumberOf(seq);
        var segment = _segments.GetValueOrDefault(number, new(log, number, 0, 0, long.MinValue));
        _segments[number] = segment with
        {
            Length = segmentLength,
            Entries = segment.Entries + 1,
            Bytes = segment.Bytes + entry.Size,
            Newest = Math.Max(segment.Newest, arrived),
        };
        _entries.Add(seq, entry);
        _arrivals.Add(seq, new(seq, entry.Size, arrived, arrived, age) { Elapsed = elapsed });
        if (!IsDisputed(seq))
        {
            Tally = Tally.Add(entry);
        }
    }

    /// <summary>
    /// Erases an entry's payloads. Returns what is left, and its position; null when nothing
    /// changes.
    /// </summary>
    public (Entry Erased, long? Position)? Erase(Erasure erasure)
    {
        var seq = erasure.Dot.Seq;
        if (!_entries.TryGetValue(seq, out var entry)
            || entry.Id != erasure.Entry
            || !(entry.PayloadCount > 0
                || (Erasure.Of(entry) is { } before && Erasure.IsLower(erasure, before))))
        {
            return null;
        }

        return ReplacePayloads(entry, erasure.ApplyTo(entry).PayloadList);
    }

    /// <summary>Gives an erased entry its payloads back. Returns as Erase does.</summary>
    public (Entry Restored, long? Position)? Restore(Entry whole)
    {
        Tombstones.Remove(whole.Header.Seq);
        return _entries.TryGetValue(whole.Header.Seq, out var entry) && entry.Id == whole.Id
            ? ReplacePayloads(entry, whole.PayloadList)
            : null;
    }

    /// <summary>Replaces the record. Returns the positions that its closure withdraws.</summary>
    public IEnumerable<long> Replace(LogRecord record)
    {
        var isMoved = record.ClosedAt != Record.ClosedAt;
        Record = record;
        if (!isMoved)
        {
            return [];
        }

        Tally = LogStatistics.Of(_entries.Values.TakeWhile(e => !IsDisputed(e.Header.Seq)));
        var disputed = _positions.Where(p => IsDisputed(p.Key)).ToList();
        disputed.ForEach(p => _positions.Remove(p.Key));
        _withdrawn.UnionWith(disputed.Select(p => p.Key));
        return disputed.Select(p => p.Value);
    }

    /// <summary>Removes the entries below a new floor. Returns them with their positions.</summary>
    public IReadOnlyList<(Entry Entry, long? Position)> Trim(LogRecord record)
    {
        var floor = record.FloorMax;
        if (floor > record.Head && _entries.TryGetValue(floor - 1, out var head))
        {
            DeletedHead = head.SignedHeader;
        }

        var gone = _entries.Values.Take(_entries.IndexAtOrAfter(floor))
            .Select(entry => (Entry: entry, Position: PositionOf(entry.Header.Seq)))
            .ToList();
        if (gone.Count == 0)
        {
            return [];
        }

        // Removed one by one, each would move all that come after it.
        var kept = new SortedList<long, Entry>(_entries.Count - gone.Count);
        _entries.Skip(gone.Count).ToList().ForEach(e => kept.Add(e.Key, e.Value));
        _entries = kept;
        gone.ForEach(g => _positions.Remove(g.Entry.Header.Seq));
        gone.ForEach(g => _arrivals.Remove(g.Entry.Header.Seq));
        Tally = Tally.Without(
            LogStatistics.Of(gone.Select(g => g.Entry).Where(e => !IsDisputed(e.Dot.Seq))),
            kept.Count > 0 ? kept.GetValueAtIndex(0).Header.Time : 0);
        var last = segmentLength.NumberOf(floor);
        _segments.Keys.Where(n => n < last).ToList().ForEach(n => _segments.Remove(n));
        if (floor != segmentLength.FloorAt(floor) && _segments.Remove(last, out var segment)
            && kept.Values.Where(e => e.Header.Seq < segment.FloorAbove).ToArray()
                is [_, ..] rest)
        {
            _segments[last] = segment with { Entries = rest.Length, Bytes = rest.Sum(e => e.Size) };
        }

        return gone;
    }

    public IEnumerable<OutOfOrderEntry> Islands() =>
        From(Record.Head + 1)
            .TakeWhile(e => !IsDisputed(e.Header.Seq))
            .Concat(Record.Edges.Where(Holds).Select(seq => _entries[seq]))
            .Select(e => new OutOfOrderEntry(e.Dot, e.Id, e.Header.Prev));

    public long? PositionOf(long seq) =>
        _positions.TryGetValue(seq, out var position) ? position : null;

    private long IdleFloorOf(Segment segment)
    {
        var counted = _entries.IndexAtOrAfter(Record.ClosedAt ?? long.MaxValue);
        return Segment.IdleFloorOf(
            segment.Number, counted == 0 ? 0 : _entries.GetKeyAtIndex(counted - 1), Record,
            segmentLength);
    }

    private (Entry Changed, long? Position) ReplacePayloads(Entry entry, ReadOnlyMemory<byte> list)
    {
        var (seq, changed) = (entry.Header.Seq, entry with { PayloadList = list });
        var less = entry.Size - changed.Size;
        _entries[seq] = changed;
        var number = segmentLength.NumberOf(seq);
        _segments[number] = _segments[number] with { Bytes = _segments[number].Bytes - less };
        if (!IsDisputed(seq))
        {
            Tally = Tally.Less(entry.MessageCount - changed.MessageCount, less);
        }

        return (changed, PositionOf(seq));
    }
}
