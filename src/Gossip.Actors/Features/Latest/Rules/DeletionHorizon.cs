namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// Decides which deletions and expired values a snapshot leaves out. That deletes them on all
/// nodes, so a node that doubts its clock leaves out none.
/// </summary>
/// <param name="Clock">What the node believes of the time.</param>
/// <param name="Keep">How long they are kept.</param>
internal readonly record struct DeletionHorizon(ClockVerdict Clock, TimeSpan Keep)
{
    /// <summary>A time server corrects a clock within this time after a start.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromMinutes(1);

    /// <summary>Whether the node may have missed writes, and so must leave out nothing.</summary>
    public bool IsHeld { get; init; }

    public bool Omits(KeyedWrite write)
    {
        var oldest = Clock.Now - (long)Keep.TotalMilliseconds;
        return !IsHeld && Clock.IsReliable && (write.IsDeletion
            ? write.Version / 1000 < oldest
            : Clock.Reading.Elapsed >= StartTime && write.ExpiresAt < oldest);
    }
}
