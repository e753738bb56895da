namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Finds missing slots that no connected peer can serve. Where a peer's floor, or a closure, says
/// that slots may be gone, every peer is asked for them once; what none brings is lost.
/// </summary>
internal sealed class UnavailableSlotSearch(TimeSpan patience, TopicState topic)
{
    /// <summary>Truncated logs remembered per peer; the next round tells them anew.</summary>
    private const int FloorsMax = 65_536;

    /// <summary>
    /// Periods of patience for which finished searches wait for others. That is enough for the
    /// answers about thousands of logs, and a slow peer cannot hold up delivery for longer.
    /// </summary>
    private const int WaitsMax = 5;

    private static readonly TimeSpan SitePatience = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<Link, SortedSet<LogId>> _trimmed = [];

    /// <summary>Logs with a gap that may never be filled, and since when.</summary>
    private readonly Queue<(LogId Log, TimeSpan Since)> _due = [];
    private readonly HashSet<LogId> _dueLogs = [];

    private readonly SortedDictionary<LogId, IntervalSet> _asked = [];

    /// <summary>In a shared store, the head of each log when its search was scheduled.</summary>
    private readonly Dictionary<LogId, long> _heads = [];

    /// <summary>A log whose search was unfinished at the last check, and likely still is.</summary>
    private LogId? _unfinished;
    private TimeSpan _waitEnd;
    private int _waits;

    /// <summary>Time in which peers that offer the missing slots may still serve them.</summary>
    public TimeSpan Patience => patience;

    /// <summary>
    /// Allows for two rounds with other peers. A site has rare rounds and only its hub to ask, so
    /// that would just delay its messages.
    /// </summary>
    public static TimeSpan PatienceOf(GossipOptions options) =>
        options.Preset == GossipPreset.Site && options.Times.RoundInterval > SitePatience
            ? SitePatience
            : 2 * options.Times.RoundInterval;

    public bool IsSearching(ClockReading now) =>
        _asked.Count > 0 || (_due.TryPeek(out var due) && now.Elapsed - due.Since >= patience);

    public void Forget(Link link) => _trimmed.Remove(link);

    /// <summary>Requests from a new peer what all others were asked for.</summary>
    public void Meet(Link link, PullScheduler pulls)
    {
        foreach (var (log, slots) in _asked)
        {
            pulls.Hope(link, log, slots);
        }
    }

    /// <summary>Records which logs a peer has truncated, by the floors that it showed in a round.
    /// </summary>
    public void Note(Link link, IEnumerable<LogDigest> rows, ClockReading now)
    {
        var trimmed = rows.Where(r => r.Holdings.Floor > 1).Select(r => r.Log).Take(FloorsMax);
        _trimmed[link] = [.. trimmed];
        foreach (var log in _trimmed[link])
        {
            Schedule(log, now);
        }
    }

    /// <summary>
    /// Schedules the search for gaps that may never be filled; true when one of them is new.
    /// </summary>
    public bool Review(IEnumerable<LogId> changed, ClockReading now)
    {
        var isNew = false;
        foreach (var log in changed)
        {
            isNew |= MayStay(log) && Schedule(log, now);
        }

        return isNew;
    }

    /// <summary>Starts due searches; returns what every peer was asked for and none served.
    /// </summary>
    public (LogId Log, IntervalSet Slots)[] Take(
        IReadOnlyCollection<Link> subscribers, PullScheduler pulls, ClockReading now)
    {
        if ((_due.Count == 0 && _asked.Count == 0) || subscribers.Count == 0)
        {
            return [];
        }

        while (_due.TryPeek(out var due) && now.Elapsed - due.Since >= patience)
        {
            _dueLogs.Remove(_due.Dequeue().Log);
            AskAll(due.Log, subscribers, pulls);
        }

        if (_asked.Count == 0 || WaitsForOthers(pulls, now))
        {
            return [];
        }

        _waits = 0;
        var lost = new List<(LogId Log, IntervalSet Slots)>();
        foreach (var (log, slots) in _asked.ToArray())
        {
            var missing = slots.Intersect(MissingOf(log));
            if (missing.IsEmpty)
            {
                _asked.Remove(log);
                _heads.Remove(log);
            }
            else if (!pulls.IsAwaited(log, missing))
            {
                _asked.Remove(log);
                if (IsBeingFilled(log))
                {
                    Schedule(log, now);
                }
                else
                {
                    lost.Add((log, missing));
                }
            }
        }

        return [.. lost];
    }

    /// <summary>
    /// Whether finished searches should wait. Gaps are given up together where possible, so that
    /// <see cref="Delivery"/> can order the entries behind them, whose dependencies are unknown.
    /// </summary>
    private bool WaitsForOthers(PullScheduler pulls, ClockReading now)
    {
        if (_unfinished is null || !IsUnfinished(_unfinished, pulls))
        {
            _unfinished = _asked.Keys.Concat(_due.Select(due => due.Log))
                .FirstOrDefault(log => IsUnfinished(log, pulls));
        }

        if (_unfinished is not null && now.Elapsed >= _waitEnd)
        {
            _waitEnd = now.Elapsed + patience;
            _waits = _asked.Keys.All(log => IsUnfinished(log, pulls)) ? 0 : _waits + 1;
        }

        return _unfinished is not null && _waits <= WaitsMax;
    }

    private bool IsUnfinished(LogId log, PullScheduler pulls) =>
        _asked.TryGetValue(log, out var slots)
            ? pulls.IsAwaited(log, slots.Intersect(MissingOf(log)))
            : _dueLogs.Contains(log) && !MissingOf(log).IsEmpty;

    /// <summary>Returns false if the search in this log is scheduled already.</summary>
    private bool Schedule(LogId log, ClockReading now)
    {
        // A memory topic cannot wait that long; see VanishedSlots.
        var isNew = !topic.Name.IsInMemory && _dueLogs.Add(log);
        if (isNew)
        {
            _due.Enqueue((log, now.Elapsed));
            if (topic.IsShared)
            {
                _heads.TryAdd(log, HeadOf(log));
            }
        }

        return isNew;
    }

    /// <summary>
    /// Another node of a shared store may be pulling the slots from a peer that this one lacks.
    /// </summary>
    private bool IsBeingFilled(LogId log) => _heads.Remove(log, out var head) && head < HeadOf(log);

    private long HeadOf(LogId log) =>
        topic.Logs.TryGetValue(log, out var state) ? state.Holdings.Head : 0;

    private void AskAll(LogId log, IEnumerable<Link> subscribers, PullScheduler pulls)
    {
        var missing = MissingOf(log);
        if (!missing.Except(_asked.GetValueOrDefault(log, IntervalSet.Empty)).IsEmpty)
        {
            _asked[log] = missing;
            foreach (var link in subscribers)
            {
                pulls.Hope(link, log, missing);
            }
        }
    }

    private bool MayStay(LogId log) => topic.Logs.TryGetValue(log, out var state)
        && state.FirstGap is not null
        && (state.ClosedAt is not null || _trimmed.Values.Any(t => t.Contains(log)));

    private IntervalSet MissingOf(LogId log) =>
        topic.Logs.TryGetValue(log, out var state) && !topic.IsPolicyLog(log)
            ? state.Gaps
            : IntervalSet.Empty;
}
