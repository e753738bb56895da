namespace Gossip.Actors.Protocol.Tracing;

/// <summary>
/// Rebuilds the vector clock of an entry. A header omits the components that earlier entries imply,
/// so the caller reads the pages of headers that this class asks for, until it knows enough.
/// </summary>
internal sealed class CausalHistory
{
    private readonly Dictionary<LogId, long> _clock = [];
    private readonly Dictionary<LogId, IntervalSet> _unread = [];

    /// <summary>The unread logs take turns, so that a long one delays no other.</summary>
    private readonly Queue<LogId> _turns = [];

    /// <summary>The highest slot of each log whose header was needed and not found.</summary>
    private readonly Dictionary<LogId, long> _missing = [];

    /// <summary>Named entries beyond a fork or a revocation, where a slot can have two.</summary>
    private readonly HashSet<CausalDependency> _withdrawn = [];

    private readonly Dot _start;
    private readonly Func<LogId, long> _endOf;

    /// <param name="start">The slot of the entry.</param>
    /// <param name="endOf">Returns the first slot of a log that does not count.</param>
    public CausalHistory(Dot start, Func<LogId, long> endOf)
    {
        _start = start;
        _endOf = endOf;
        Include(start.Log, start.Seq);
    }

    /// <summary>The most headers in a page. Most comparisons need only the newest few.</summary>
    public int PageLength { get; init; } = 128;

    /// <summary>The components that have been found so far, including the entry's own.</summary>
    public VectorClock Clock =>
        VectorClock.OfDelivered(_clock.Select(component => (component.Key, component.Value)));

    public bool IsComplete => !HasUnexaminedAbove(_ => 0) && _withdrawn.Count == 0;

    /// <summary>Orders two different entries, or returns null if too little is known.</summary>
    public ClockOrder? CompareTo(CausalHistory other) =>
        other.Follows(this) ? ClockOrder.Before
        : Follows(other) ? ClockOrder.After
        : MayFollow(other) || other.MayFollow(this) ? null
        : ClockOrder.Concurrent;

    /// <summary>
    /// Returns the slots whose headers <see cref="AddPage"/> needs next, or null if none are left.
    /// </summary>
    public (LogId Log, SeqRange Slots)? NextPage()
    {
        while (_turns.TryDequeue(out var log))
        {
            if (_unread[log] is [.., var newest])
            {
                _turns.Enqueue(log);
                var first = Math.Max(newest.First, newest.Last - PageLength + 1);
                return (log, new SeqRange(first, newest.Last));
            }

            _unread.Remove(log);
        }

        return null;
    }

    /// <summary>Adds the headers that the store has in the slots of a page.</summary>
    public void AddPage(LogId log, SeqRange slots, IReadOnlyCollection<Header> headers)
    {
        var found = IntervalSet.Of(headers.Select(header => new SeqRange(header.Seq, header.Seq)));
        if (IntervalSet.Of(slots).Except(found) is { IsEmpty: false } missing)
        {
            _missing[log] = Math.Max(_missing.GetValueOrDefault(log), missing.Last);
        }

        // An empty page can have billions of deleted slots below it, so the range is given up.
        var done = found.IsEmpty ? _unread[log][^1] : slots;
        _unread[log] = _unread[log].Except(IntervalSet.Of(done));
        foreach (var dependency in headers.SelectMany(header => header.Clock))
        {
            var end = _endOf(dependency.Log);
            Include(dependency.Log, Math.Min(dependency.Seq, end - 1));
            if (dependency.Seq >= end)
            {
                _withdrawn.Add(dependency);
            }
        }
    }

    /// <summary>
    /// Skips all that precedes an added header, if that lists every log that its author had
    /// delivered. A comparison must not use this, because the author may never have received an
    /// entry that it follows indirectly.
    /// </summary>
    public void SkipPastOfFullClock(Header header)
    {
        if (header.Seq % Header.FullClockEvery != 0
            || header.Clock.Length >= ClockRedundancy.Default.AllLogsMax)
        {
            return;
        }

        var listed = header.Clock.Select(dependency => new Dot(dependency.Log, dependency.Seq));
        foreach (var (log, seq) in listed.Append(header.Dot))
        {
            if (_unread.TryGetValue(log, out var unread))
            {
                _unread[log] = unread.Except(IntervalSet.UpTo(seq));
            }

            if (_missing.GetValueOrDefault(log) <= seq)
            {
                _missing.Remove(log);
            }
        }
    }

    private bool Follows(CausalHistory other) => ComponentOf(other._start.Log) >= other._start.Seq;

    /// <summary>
    /// An entry that precedes the other one cannot also follow it. The common past therefore need
    /// not be read, and retention may have deleted it.
    /// </summary>
    private bool MayFollow(CausalHistory other) =>
        HasUnexaminedAbove(other.ComponentOf) || !_withdrawn.IsSubsetOf(other._withdrawn);

    private bool HasUnexaminedAbove(Func<LogId, long> boundOf) =>
        _unread.Any(log => log.Value.Last > boundOf(log.Key))
        || _missing.Any(log => log.Value > boundOf(log.Key));

    private long ComponentOf(LogId log) => _clock.GetValueOrDefault(log);

    private void Include(LogId log, long seq)
    {
        var known = ComponentOf(log);
        if (seq <= known)
        {
            return;
        }

        if (_unread.TryAdd(log, IntervalSet.Empty))
        {
            _turns.Enqueue(log);
        }

        _unread[log] = _unread[log].Add(new SeqRange(known + 1, seq));
        _clock[log] = seq;
    }
}
