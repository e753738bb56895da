namespace Gossip.NodeSimulation;

/// <summary>Checks that a node holds no due message back for too long, also during faults.
/// </summary>
internal sealed class OverdueWatch(DelaysFeature delays, ScheduleHolder holder)
{
    /// <summary>Covers the turn of a node, and its wait for a peer after the previous batch.
    /// </summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(8);

    /// <summary>When the node was last unable to publish, or saw a change of its members.</summary>
    private TimeSpan _unsettledAt = holder.Instance.CreatedAt;

    private World World => delays.World;

    public void Check(NodeHistory.Sample before, NodeHistory.Sample now)
    {
        var accidents = World.Accidents;
        if (now.LacksWrites || now.Clock.Status.IsInDoubt || holder.Instance.HasLostSeat
            || !now.Members.SequenceEqual(before.Members)
            || accidents.Include(FaultKinds.Hindrance, holder.Machine, before.At)
            || accidents.Include(FaultKinds.Clock | FaultKinds.Delay, since: before.At))
        {
            _unsettledAt = now.At;
        }

        // A restored store waits for ten minutes.
        if (!accidents.Include(FaultKinds.DiskLoss))
        {
            var settledAt = new[] { _unsettledAt, accidents.FindLastChange() }.Max();
            foreach (var message in holder.Waiting.Values.Where(one => one.ReadAt is null))
            {
                CheckMessage(message, now, settledAt);
            }
        }
    }

    private void CheckMessage(DelayedMessage message, NodeHistory.Sample now, TimeSpan settledAt)
    {
        var listing = holder.Listed[message];
        var isOwn = listing.Author == holder.Did;
        var hasSeats = World.Database is not null;
        TimeSpan[] ends =
        [
            listing.At,
            listing.DueAt,
            message.Attempts[^1].At + message.Delay,
            settledAt + (now.IsAlone && !isOwn && !hasSeats ? DueWaits.TakeOver : DueWaits.Own),
        ];

        // The list of seats shows that an author runs, even if it cannot be reached.
        var hasAuthor = now.Members.Contains(listing.Author) || (hasSeats && !isOwn
            && delays.Holders.Exists(one => one.Did == listing.Author && one.Instance.IsServing));
        var grace = hasAuthor ? DueWaits.TakeOver : TimeSpan.Zero;
        if (now.At > ends.Max() + grace + Margin)
        {
            delays.Fail("held-back", $"{holder} has not published {message}, which is due.");
        }
    }
}
