namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Decides how much of a peer's state a node with a seat takes into one group. Every member keeps
/// the progress of every group, and would give back what a restore of this database has undone.
/// </summary>
/// <remarks>
/// All seats of the database apply these rules, also those of other applications, because they
/// pass the progress on.
/// </remarks>
/// <param name="group">The group.</param>
/// <param name="self">This node.</param>
/// <param name="firstVersion">The lowest version of a status of this run of the node.</param>
internal sealed class OutsideProgress(GroupId group, Did self, long firstVersion)
{
    /// <summary>What outsiders have offered before the other seats were read.</summary>
    private GroupState? _deferred;
    private bool _hasReadSeats;

    /// <summary>Returns the part of a status's state that counts now.</summary>
    public GroupState Admit(
        GroupStatus status, Did sender, GroupState own, GroupSeats seats, Outbox outbox)
    {
        if (IsFirstHand(status, sender, own, seats))
        {
            return status.State;
        }

        if (_hasReadSeats || own.Owner is not null)
        {
            return Limit(status.State, own, seats);
        }

        // A new seat does not know yet whether the database has recorded the group's application.
        if (_deferred is null)
        {
            outbox.Add(new GroupEffect.ReadSeats(group, 0));
        }

        _deferred = _deferred?.MergeWithinLimits(status.State).State ?? status.State;
        return GroupState.None;
    }

    /// <summary>Returns what counts of the deferred states, or null if there are none.</summary>
    public GroupState? NoteSeatsRead(GroupState own, GroupSeats seats)
    {
        var admitted = _deferred is null ? null : Limit(_deferred, own, seats);
        (_deferred, _hasReadSeats) = (null, true);
        return admitted;
    }

    /// <summary>
    /// A group that this database has not recorded yet, or that has moved to another application
    /// since, takes all progress. Otherwise only what operators have decided counts.
    /// </summary>
    private static GroupState Limit(GroupState offered, GroupState own, GroupSeats seats) =>
        own.Owner is { } recorded && GroupOwner.Merge(recorded, offered.Owner) is { } owner
        && (owner.Application, owner.Time) == (recorded.Application, recorded.Time)
        && seats.All.Any(seat => owner.Admits(seat.Application))
            ? offered with { Progress = FindDecided(offered, own) }
            : offered;

    private static MessageFrontier FindDecided(GroupState offered, GroupState own)
    {
        var (epoch, start) = (offered.Epoch, offered.Epoch.Start);
        var skipped = start?.Skipped ?? MessageFrontier.Empty;
        if (!epoch.Replaces(own.Epoch) || epoch.Continues(own.Epoch))
        {
            return skipped;
        }

        // The merge drops the own progress. If only retries lie in between, it must be kept.
        var isSameStart = (start?.Time, start?.Id) == (own.Epoch.Start?.Time, own.Epoch.Start?.Id);
        if (isSameStart && (start is not null || epoch.Parent is not null))
        {
            return offered.Progress.Intersect(own.Progress).Except(epoch.Reopened).Union(skipped);
        }

        // A reset by release 0.6.0 does not say which part of the progress it has skipped.
        return start is null ? offered.Progress : skipped;
    }

    /// <summary>
    /// Whether the author has a seat in this database, or runs a worker of the group. A relayed
    /// status can be from before a restore, unless its author has heard from this run of the node.
    /// </summary>
    private bool IsFirstHand(GroupStatus status, Did sender, GroupState own, GroupSeats seats)
    {
        var isWorker = status.Types is not null && (status.Application.Length == 0
            || GroupOwner.Merge(own.Owner, status.State.Owner)?.Admits(status.Application) == true);
        return (isWorker || seats.Find(status.Node) is not null)
            && (status.Node == sender || status.SeenOf(self) >= firstVersion);
    }
}
