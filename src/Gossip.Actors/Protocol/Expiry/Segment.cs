namespace Gossip.Actors.Protocol;

/// <summary>
/// Stored entries and bytes of those slots of a log that are forgotten together. Floors lie where
/// an entry's clock is complete, so segment n holds the slots from 1,024 n on, segment 0 those from
/// 1. Newest is when its youngest entry arrived here, in Unix milliseconds: the authors' clocks may
/// be wrong.
/// </summary>
public readonly record struct Segment(
    LogId Log, long Number, long Entries, long Bytes, long Newest)
{
    /// <summary>
    /// True when all of it is delivered and it is not the last. Undelivered and disputed entries
    /// and those of policy logs stay.
    /// </summary>
    public bool CanGo { get; init; }

    /// <summary>The floor of a log that keeps nothing before the next segment.</summary>
    public long FloorAbove => (Number + 1) * SegmentLength.Slots;

    /// <summary>The highest slot up to this one where a floor may lie; 0 in the first segment.
    /// </summary>
    public static long FloorAt(long seq) => NumberOf(seq) * SegmentLength.Slots;

    public static long NumberOf(long seq) => seq / SegmentLength.Slots;
}
