using System.ComponentModel;

namespace Gossip.Actors.Protocol;

/// <summary>
/// The stored entries and bytes of 1,024 slots of a log. Segment n holds the slots from 1,024 n on,
/// and segment 0 those from 1. Newest is when its youngest entry arrived here, in Unix
/// milliseconds. From an application's own store, retention deletes whole segments.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Segment(
    LogId Log, long Number, long Entries, long Bytes, long Newest)
{
    /// <summary>
    /// True when all of it is delivered and it is not the last. Undelivered and disputed entries
    /// and those of policy logs stay.
    /// </summary>
    public bool CanGo { get; init; }

    /// <summary>
    /// In the last segment of a log whose entries are all delivered: the floor that deletes it.
    /// Otherwise 0.
    /// </summary>
    public long IdleFloor { get; init; }

    /// <summary>The floor of a log that keeps nothing before the next segment.</summary>
    public long FloorAbove => (Number + 1) * Length.Slots;

    internal SegmentLength Length { get; init; }

    /// <summary>The first slot of the segment of this slot; 0 in the first segment.</summary>
    public static long FloorAt(long seq) => SegmentLength.Standard.FloorAt(seq);

    /// <summary>Computes <see cref="IdleFloor"/> for a store.</summary>
    /// <param name="number">The segment.</param>
    /// <param name="last">The highest slot that is held before the log's end; 0 for none.</param>
    /// <param name="log">The log as it is stored.</param>
    /// <param name="length">The length of the store's segments.</param>
    internal static long IdleFloorOf(
        long number, long last, LogRecord log, SegmentLength length = default) =>
        last > 0 && last <= log.Delivered && number == length.NumberOf(last)
            && log.Head + (log.ClosedAt is null ? 1 : 0) is var floor && floor > log.FloorMax
            ? floor
            : 0;

    public static long NumberOf(long seq) => SegmentLength.Standard.NumberOf(seq);
}
