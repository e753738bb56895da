namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>Why a registered worker takes no part in its group.</summary>
internal abstract record WorkerHold
{
    /// <summary>Returns null if the worker may work.</summary>
    /// <param name="worker">The worker's settings.</param>
    /// <param name="state">The state of its group.</param>
    /// <param name="unregistered">The topic's groups that have no worker on this node.</param>
    public static WorkerHold? Find(
        WorkerSettings worker, GroupState state,
        Func<IEnumerable<(string Name, GroupState State)>> unregistered)
    {
        if (worker.Owner is not { } own)
        {
            return null;
        }

        if (state.Owner is { } owner && !owner.Admits(own))
        {
            return new OtherApplication(owner.Application, own.Application);
        }

        // A node that reached no member in time has created the group at the oldest message. Until
        // that group has handled something, it is not too late, but a start no longer applies.
        var isUndecided = state.Exists
            ? state is { Progress.IsEmpty: true, Epoch.Start.Id: 0, Owner.IsFounder: true }
                && (worker.HasStart || !worker.IsStartGiven)
            : !worker.IsStartGiven;
        return !isUndecided ? null : unregistered()
            .Where(group => HasHandlerOf(own, group.State)
                && (!state.Exists || Precedes(group.State, state)))
            .Select(group => new Renamed(group.Name))
            .FirstOrDefault();
    }

    /// <summary>Services that share a library can each have a group with its handler.</summary>
    public static bool HasHandlerOf(GroupOwner worker, GroupState group) =>
        group.Owner is { } owner && owner.Handler == worker.Handler && owner.Admits(worker);

    /// <summary>A later group is no former name, even if it finishes a message first.</summary>
    private static bool Precedes(GroupState former, GroupState group) =>
        !former.Progress.IsEmpty && former.Owner?.Time < group.Owner?.Time;

    public sealed record OtherApplication(string Owner, string Own) : WorkerHold;

    /// <summary>The group would repeat the work of one that has the same handler.</summary>
    public sealed record Renamed(string FormerName) : WorkerHold;
}
