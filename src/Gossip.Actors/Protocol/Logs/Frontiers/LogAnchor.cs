namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Identifies the last entry that a reader has passed in a log. After a rollback, the author can
/// use the same slots for other entries. Each entry names the one before it, so the last one tells
/// the two branches apart.
/// </summary>
/// <param name="Seq">The slot of the entry.</param>
/// <param name="Time">Its author's time in Unix milliseconds.</param>
/// <param name="Check">The beginning of its id; null if that is unknown.</param>
internal readonly record struct LogAnchor(long Seq, long Time, uint? Check)
{
    /// <summary>
    /// Whether the reader has passed earlier slots without an anchor, as with the cursor of an
    /// earlier release. It may have had another branch there.
    /// </summary>
    public bool IsAssumed { get; init; }

    /// <summary>Whether this node is known to have the same branch.</summary>
    public bool IsProven { get; init; }

    /// <summary>Whether the entry may have been dated in the future when the reader passed it.
    /// </summary>
    public bool WasAhead { get; init; }

    /// <summary>Returns the anchor for an entry of this node.</summary>
    public static LogAnchor Of(SignedHeader entry) =>
        Of(entry.Header.Seq, entry.Header.Time, CheckOf(entry.Id));

    public static LogAnchor Of(long seq, long time, uint check) =>
        new(seq, Math.Clamp(time, 0, LogHead.TimeMax), check) { IsProven = true };

    public static uint CheckOf(EntryId id) => (uint)(id.Hash.A >> 32);

    /// <summary>Returns the anchor after the reader has also passed another entry.</summary>
    public LogAnchor MoveTo(LogAnchor entry) => entry.Seq <= Seq
        ? this
        : entry with { IsAssumed = Seq == 0 ? entry.Seq > 1 : IsAssumed };

    public bool IsAt(LogAnchor entry) =>
        entry.Seq == Seq && entry.Time == Time && (Check is null || Check == entry.Check);

    /// <summary>
    /// Whether an entry belongs to another branch. A node that is behind the reader has only
    /// earlier slots, and can tell it only if the entry there was written after the anchor. A
    /// clock that was set back looks the same, which only costs repeats.
    /// </summary>
    public bool IsContradictedBy(LogAnchor entry) => entry.Seq == Seq
        ? !IsAt(entry)
        : entry.Seq < Seq && entry.Time > Time;

    /// <summary>
    /// Whether an earlier slot may have been written after the anchor although its time is lower,
    /// because only the anchor was dated by a clock that was ahead.
    /// </summary>
    public bool MayBeOlderThan(LogAnchor entry, long now) => entry.Seq < Seq
        && (WasAhead || Time > now + ClockJudge.Tolerance)
        && entry.Time <= now + ClockJudge.Tolerance;
}
