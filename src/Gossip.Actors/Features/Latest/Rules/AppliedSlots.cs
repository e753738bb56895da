namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// The slots from which a <see cref="LatestState"/> was computed, and those that it had to go
/// without, because they were deleted here or no peer could serve them.
/// </summary>
internal sealed class AppliedSlots
{
    private readonly Dictionary<LogId, IntervalSet> _applied = [];
    private StatusView.Delivery _delivery = new(default, 0, VectorClock.Zero, [], [], []);
    private PolicyView? _policy;

    /// <summary>The delivered slots for which the store has been read.</summary>
    private VectorClock _passed = VectorClock.Zero;

    private IEnumerable<LogId> Logs =>
        _applied.Keys.Union(_passed.Components.Keys).Union(_delivery.Missing.Keys);

    /// <summary>Returns false if a fork or a revocation has withdrawn an applied slot.</summary>
    public bool TryFollow(StatusView.Delivery delivery, PolicyView? policy)
    {
        var hasSameEnds =
            delivery.Closures == _delivery.Closures && delivery.Revoked == _delivery.Revoked;
        _delivery = delivery;
        _policy = policy;
        return hasSameEnds || _applied.All(log => log.Value.Last < delivery.EndOf(log.Key));
    }

    public void Add(Dot dot) => _applied[dot.Log] = AppliedIn(dot.Log).Add(new(dot.Seq, dot.Seq));

    /// <summary>Records that the store has no other delivered entries.</summary>
    public void FinishReading() => _passed = _delivery.Clock;

    /// <summary>Whether delivery waits for none of these slots.</summary>
    public bool HasReached(VectorClock cover) => cover.Components.All(last =>
        Math.Min(last.Value, _delivery.EndOf(last.Key) - 1) <= HeadOf(last.Key)
        || IsSkipped(last.Key, last.Value)
        || IsRevokedUnseen(last.Key));

    /// <summary>Whether a slot beyond the cover is missing.</summary>
    public bool HasGapAbove(VectorClock cover) =>
        Logs.Any(log => MissingIn(log).Last > cover.Get(log));

    /// <summary>Whether a missing slot is in the second cover but not in the first.</summary>
    public bool HasGapBetween(VectorClock cover, VectorClock wider) => wider.Since(cover)
        .Any(last => !MissingIn(last.Key).Within(cover.Get(last.Key) + 1, last.Value).IsEmpty);

    /// <summary>Whether a reached slot is in the second cover but not in the first.</summary>
    public bool HasSlotBetween(VectorClock cover, VectorClock wider) =>
        wider.Since(cover).Any(last => HeadOf(last.Key) > cover.Get(last.Key));

    /// <summary>
    /// Returns the cover of a new snapshot. It leaves out skipped slots at the end of a log,
    /// because a new node would never reach them.
    /// </summary>
    public VectorClock Extend(VectorClock cover) => VectorClock
        .Of(cover.Components.Where(last => !IsSkipped(last.Key, last.Value)))
        .Merge(VectorClock.Of(Logs.Select(log => KeyValuePair.Create(log, HeadOf(log)))));

    /// <summary>The last slot up to which all of a log is applied or missing.</summary>
    private long HeadOf(LogId log)
    {
        var next = Math.Max(AppliedIn(log).Last, _passed.Get(log)) + 1;
        return Math.Min(GoneIn(log).NextOutside(next), _delivery.EndOf(log)) - 1;
    }

    private IntervalSet MissingIn(LogId log) =>
        IntervalSet.UpTo(HeadOf(log)).Except(AppliedIn(log).Except(GoneIn(log)));

    private IntervalSet AppliedIn(LogId log) => _applied.GetValueOrDefault(log, IntervalSet.Empty);

    private IntervalSet GoneIn(LogId log) =>
        _delivery.Missing.TryGetValue(log, out var slots) ? slots : IntervalSet.Empty;

    private bool IsSkipped(LogId log, long seq) => !GoneIn(log).Contains(seq)
        && _delivery.Lost.Any(lost => lost.Log == log && lost.Slots.Contains(seq));

    /// <summary>A node never learns of a log that was revoked completely before it came.</summary>
    private bool IsRevokedUnseen(LogId log) =>
        HeadOf(log) == 0 && _policy?.RevokedInvitations.Contains(log.Invitation) == true;
}
