namespace Gossip.Actors.Protocol;

/// <summary>
/// Finds missing slots that no connected peer can serve. Where a peer's floor, or a closure, says
/// that slots may be gone, every peer is asked for them once; what none brings is lost.
/// </summary>
internal sealed class UnavailableSlotSearch(TimeSpan patience, TopicState topic)
{
    /// <summary>Truncated logs remembered per peer; the next round tells them anew.</summary>
    private const int FloorsMax = 65_536;

    private readonly SortedDictionary<Link, SortedSet<LogId>> _trimmed = [];

    /// <summary>Logs with a gap that may never be filled, and since when.</summary>
    private readonly SortedDictionary<LogId, TimeSpan> _due = [];

    private readonly SortedDictionary<LogId, IntervalSet> _asked = [];

    /// <summary>Time in which peers that offer the missing slots may still serve them.</summary>
    public TimeSpan Patience => patience;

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
            _due.TryAdd(log, now.Elapsed);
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
            isNew |= MayStay(log) && _due.TryAdd(log, now.Elapsed);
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

        foreach (var (log, _) in _due.Where(d => now.Elapsed - d.Value >= patience).ToArray())
        {
            _due.Remove(log);
            AskAll(log, subscribers, pulls);
        }

        var lost = new List<(LogId Log, IntervalSet Slots)>();
        foreach (var (log, slots) in _asked.ToArray())
        {
            var missing = slots.Intersect(MissingOf(log));
            if (missing.IsEmpty)
            {
                _asked.Remove(log);
            }
            else if (!pulls.IsAwaited(log, missing))
            {
                _asked.Remove(log);
                lost.Add((log, missing));
            }
        }

        return [.. lost];
    }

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
