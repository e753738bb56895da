namespace Gossip.Actors.Features.Delayed.Rules;

/// <summary>
/// Converts the due times of a topic's schedules into turns of this node. A delay that began in
/// this run is measured by the monotonic clock, so that setting the wall clock does not end it.
/// </summary>
internal sealed class ScheduleTimes(Did self)
{
    /// <summary>Enough for the scheduling node to publish and delete a schedule.</summary>
    private const long TakeOverMilliseconds = 2000;

    /// <summary>The other nodes take their turns within this time, so that few coincide.</summary>
    private const ulong SpreadMilliseconds = 3000;

    private readonly string _self = self.ToString();
    private readonly Dictionary<string, Anchor> _anchors = [];

    /// <summary>Notes a due time, and the end of its delay as an uptime.</summary>
    /// <remarks>The node may have learned the time since it computed the due time.</remarks>
    public void Begin(string id, long dueAt, long end, TimeSpan madeAt, ClockVerdict clock)
    {
        var isRight = ClockJudge.Agree(clock.TimeAt(end), dueAt);
        _anchors[id] = isRight || dueAt >= ProtocolLimits.TimeMax
            ? new(dueAt, dueAt - clock.TimeAt(0), clock.IsVouchedFor, madeAt)
            : new(dueAt, end, IsVouchedFor: false, madeAt);
    }

    /// <summary>Forgets a schedule, unless a new one has its id by now.</summary>
    public void Forget(ScheduleTerms terms)
    {
        if (FindAnchor(terms) is not null)
        {
            _anchors.Remove(terms.Id);
        }
    }

    public ScheduleTurn TurnOf(ScheduleTerms terms, ClockVerdict clock, TimeSpan knownSince)
    {
        RestartIfClockWasNeverSet(terms, clock, knownSince);
        var (isOwn, anchor) = (terms.Author == _self, FindAnchor(terms));
        var at = anchor?.CountsBy(clock) == true
            ? anchor.End - clock.Advance
            : (terms.DueAt ?? 0) - (isOwn ? clock.OwnOrigin : clock.Origin);
        var margin = TakeOverMilliseconds + (long)(Buckets.HashOf(_self) % SpreadMilliseconds);
        return new(isOwn ? at : at + margin, terms, knownSince) { MadeAt = anchor?.MadeAt };
    }

    /// <summary>
    /// Returns the due time that an own schedule should have, if the clock has been set since it
    /// was stored; otherwise null. Other nodes and later runs know only the stored time.
    /// </summary>
    public long? FindCorrectedDue(ScheduleTerms terms, ClockVerdict clock) =>
        terms.Author == _self && !clock.IsTimeUnknown && FindAnchor(terms) is { } anchor
        && anchor.CountsBy(clock) && !ClockJudge.Agree(clock.TimeAt(anchor.End), terms.DueAt)
            ? clock.TimeAt(anchor.End)
            : null;

    /// <summary>Notes a corrected due time. Call it before that is stored.</summary>
    public void Move(ScheduleTerms terms, long dueAt)
    {
        if (FindAnchor(terms) is { } anchor)
        {
            _anchors[terms.Id] = anchor with
            {
                DueAt = dueAt,
                FormerDueAt = terms.DueAt,
                IsVouchedFor = false,
            };
        }
    }

    private Anchor? FindAnchor(ScheduleTerms terms) =>
        _anchors.GetValueOrDefault(terms.Id) is { } anchor && terms.DueAt is { } due
        && (due == anchor.DueAt || due == anchor.FormerDueAt)
            ? anchor
            : null;

    /// <summary>Nobody knows how much of such a delay has passed, so all of it is left.</summary>
    private void RestartIfClockWasNeverSet(
        ScheduleTerms terms, ClockVerdict clock, TimeSpan knownSince)
    {
        var madeAt = terms.Version / 1000;
        if (terms.DueAt is { } due && ClockJudge.WasNeverSet(due) && ClockJudge.WasNeverSet(madeAt)
            && !ClockJudge.WasNeverSet(clock.Now) && FindAnchor(terms) is null)
        {
            var end = (long)knownSince.TotalMilliseconds + clock.Advance + due - madeAt;
            _anchors[terms.Id] = new(due, end, IsVouchedFor: false, MadeAt: null);
        }
    }

    /// <summary>A stored due time, and the same moment as an uptime.</summary>
    private sealed record Anchor(long DueAt, long End, bool IsVouchedFor, TimeSpan? MadeAt)
    {
        /// <summary>The stored time until a correction has replaced it.</summary>
        public long? FormerDueAt { get; init; }

        /// <summary>
        /// If others have vouched for the clock both then and now, a difference between the two
        /// clocks means that a virtual machine was frozen, and the wall clock is right.
        /// </summary>
        public bool CountsBy(ClockVerdict clock) => !IsVouchedFor || !clock.IsVouchedFor;
    }
}
