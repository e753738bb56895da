using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The effects that only the <see cref="GroupCoordinator"/> asks for.</summary>
internal abstract record GroupEffect : Effect.OfGroups
{
    /// <summary>Stores the state of a group soon, and shows the rest.</summary>
    public sealed record Changed(GroupView View) : GroupEffect;

    /// <summary>
    /// Finds a position in the order of delivery up to which the progress covers every entry
    /// for these buckets. Answered by <see cref="GroupSignal.Located"/>.
    /// </summary>
    public sealed record Locate(
        GroupId Group, long Request, ulong Buckets, MessageFrontier Progress) : GroupEffect;

    /// <summary>Answered by <see cref="GroupSignal.PageRead"/>.</summary>
    public sealed record Read(GroupId Group, long Request, long Position) : GroupEffect
    {
        public int EntriesMax { get; init; } = GroupPage.EntriesMax;

        public int BytesMax { get; init; } = GroupPage.BytesMax;
    }

    /// <summary>Answered by <see cref="GroupSignal.Grown"/> once there is a later entry.</summary>
    public sealed record Watch(GroupId Group, long Position) : GroupEffect;

    /// <summary>
    /// Answered by <see cref="GroupSignal.Flushed"/> once the state that was last shown is durable,
    /// or the store has failed.
    /// </summary>
    public sealed record Flush(GroupId Group, long Version) : GroupEffect;

    /// <summary>
    /// Finds the messages before the worker's start, because no member knows the group. Answered by
    /// <see cref="GroupSignal.StartFound"/>.
    /// </summary>
    public sealed record FindStart(GroupId Group, bool HasPeers) : GroupEffect;

    /// <summary>
    /// Reads the group's state in the other seats. Each state is told to the coordinator, and then
    /// <see cref="GroupSignal.SeatsRead"/> answers.
    /// </summary>
    public sealed record ReadSeats(GroupId Group, long Request) : GroupEffect;

    /// <summary>Asks who runs in the other seats. Only answered if all members have one.</summary>
    public sealed record ListOccupants(GroupId Group) : GroupEffect;

    /// <summary>Removes the last trace of a group that was deleted long ago.</summary>
    public sealed record Forget(GroupId Group) : GroupEffect;

    /// <summary>Writes a dead letter, and then settles the delivery.</summary>
    public sealed record WriteDeadLetter(GroupId Group, GroupDelivery Delivery, string Error)
        : GroupEffect;

    /// <summary>Reports that other messages no longer wait for a suspect.</summary>
    public sealed record ReportSlowSuspect(GroupId Group, GroupDelivery Delivery) : GroupEffect;

    public sealed record Warn(GroupId Group, GroupWarning Warning) : GroupEffect;

    /// <summary>Reports that no reachable member holds entries that were not handled.</summary>
    public sealed record ReportLoss(GroupId Group, long Entries) : GroupEffect;

    /// <summary>Completes a <see cref="GroupCall.Fetch"/>.</summary>
    public sealed record Fetched(CallId Call, ImmutableArray<GroupDelivery> Deliveries)
        : GroupEffect;

    /// <summary>Completes any other call.</summary>
    public sealed record Done(CallId Call, int Settled = 0) : GroupEffect;
}

/// <summary>An event that changes which messages a group handles, unasked.</summary>
internal enum GroupWarning
{
    StartTakenBack,
    Revived,
    TypesForgotten,
}

/// <summary>One attempt at one message. The token settles it, once.</summary>
internal readonly record struct GroupDelivery(long Token, int Attempt, GroupEntry Entry, int Index)
{
    /// <inheritdoc cref="OtherWorkersTypes.Wanted"/>
    public TypeSelection OtherWorkersTypes { get; init; } = TypeSelection.None;

    /// <summary>Whether a worker ended during the attempt before this one.</summary>
    public bool WasInterrupted { get; init; }

    /// <summary>Whether the retries are used up if this attempt fails.</summary>
    public bool IsLast { get; init; }
}
