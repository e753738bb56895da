namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Gives up the gaps and dependencies of a memory topic that no connected peer can serve, so that
/// no delivery waits for an entry that has expired everywhere. Each peer is asked once, unless the
/// author is unreachable. An entry that arrives after all is delivered late.
/// </summary>
internal sealed class VanishedSlots(TopicState topic, Delivery delivery, TopicSync sync)
{
    private readonly SortedSet<LogId> _withGaps = [];
    private Dictionary<LogId, Wait> _waits = [];

    /// <summary>Whether <see cref="Check"/> has anything to look at.</summary>
    public bool IsAnyMissing => _withGaps.Count > 0 || delivery.BlockedLogs.Any();

    /// <summary>Notes which of these changed logs have gaps.</summary>
    public void Note(IEnumerable<LogId> changed) => _withGaps.UnionWith(changed.Where(HasGap));

    /// <summary>Asks peers for what is newly missing, and gives up what none has served.</summary>
    /// <param name="patience">
    /// How long a peer that offers a slot may take to serve it. A request from that time is awaited
    /// until its own deadline, which a slow link extends.
    /// </param>
    /// <param name="waitMax">How long a slot is awaited at most.</param>
    /// <param name="now">The monotonic time.</param>
    /// <param name="isUnreachable">Whether the connection with an author has broken.</param>
    public void Check(
        TimeSpan patience, TimeSpan waitMax, TimeSpan now, Predicate<Did> isUnreachable)
    {
        var earlier = _waits;
        _waits = [];
        foreach (var (log, missing) in FindMissing())
        {
            var wait = earlier.GetValueOrDefault(log) is { } same && same.First == missing[0]
                ? same
                : new(missing[0], now, IntervalSet.Empty);
            var unserved = IntervalSet.Of(missing.Intersect(wait.Asked)
                .TakeWhile(slots => !IsAwaited(log, slots)));

            // When a partition ends, new entries overtake those that peers are still fetching.
            var mayBeOnItsWay = HasGap(log) && isUnreachable(log.Author);
            var deadline = wait.Since + patience;
            var isOverdue = now >= deadline
                && !sync.Pulls.HasRequestFromBefore(deadline, log, IntervalSet.Of(wait.First));
            if (isOverdue || now - wait.Since >= waitMax)
            {
                GiveUp(log, missing);
            }
            else if (unserved.Contains(wait.First.First) && !mayBeOnItsWay)
            {
                GiveUp(log, unserved);
            }
            else
            {
                var isOffered = IsAwaited(log, wait.First);
                _waits[log] = isOffered ? wait : wait with { Asked = AskAll(log, missing) };
            }
        }
    }

    private SortedDictionary<LogId, IntervalSet> FindMissing()
    {
        _withGaps.RemoveWhere(log => !HasGap(log));
        var missing = new SortedDictionary<LogId, IntervalSet>(
            _withGaps.ToDictionary(log => log, log => topic.Logs[log].Gaps));
        foreach (var (log, seq) in delivery.AwaitedSlots)
        {
            // Only a faulty author names a policy log, whose gaps must never be given up.
            if (seq > (topic.Logs.GetValueOrDefault(log)?.Holdings.Last ?? 0)
                && !topic.IsPolicyLog(log))
            {
                missing[log] = missing.GetValueOrDefault(log, IntervalSet.Empty).Add(new(seq, seq));
            }
        }

        return missing;
    }

    private IntervalSet AskAll(LogId log, IntervalSet slots)
    {
        foreach (var link in sync.Subscribers)
        {
            sync.Pulls.Hope(link, log, slots);
        }

        return slots;
    }

    private void GiveUp(LogId id, IntervalSet slots)
    {
        var log = topic.LogOf(id);
        LogTruncation.Lose(topic, [(id, slots)]);
        var awaited = slots.Within(log.Holdings.Last + 1, log.End - 1);
        if (!awaited.IsEmpty)
        {
            log.Skip(awaited);
            delivery.ReportMissed(log, 1);
        }
    }

    private bool IsAwaited(LogId log, SeqRange slots) =>
        sync.Pulls.IsAwaited(log, IntervalSet.Of(slots));

    private bool HasGap(LogId log) =>
        topic.Logs.GetValueOrDefault(log)?.FirstGap is not null && !topic.IsPolicyLog(log);

    /// <summary>The lowest missing range, since when it is that, and what was requested.</summary>
    private sealed record Wait(SeqRange First, TimeSpan Since, IntervalSet Asked);
}
