namespace Gossip.Actors.Protocol;

/// <summary>Describes a log in which another seat is ahead of the one that has asked.</summary>
/// <param name="Seat">The other seat.</param>
/// <param name="Topic">The topic of the log.</param>
/// <param name="Log">The log.</param>
/// <param name="Slots">The entries that the other seat has delivered, and still has.</param>
/// <param name="ClosedAt">The slot at which a proof closes the log there, if any.</param>
internal sealed record SeatLead(
    long Seat, TopicId Topic, LogId Log, IntervalSet Slots, long? ClosedAt)
{
    /// <summary>Returns the entries that this node has yet to deliver.</summary>
    public IntervalSet FindMissing(StatusView.Delivery? own) =>
        Slots.Within((own?.Clock.Get(Log) ?? 0) + 1, EndIn(own) - 1);

    public bool HasMissingClosure(StatusView.Delivery? own) => ClosedAt < EndIn(own);

    /// <summary>Counts the missing entries, and a missing closure as one more.</summary>
    public long CountMissing(StatusView.Delivery? own) =>
        FindMissing(own).Slots + (HasMissingClosure(own) ? 1 : 0);

    private long EndIn(StatusView.Delivery? own) => own?.EndOf(Log) ?? long.MaxValue;
}
