using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>A fact, a timer or an answer for the <see cref="GroupCoordinator"/>.</summary>
internal abstract record GroupSignal : Signal.ForGroups
{
    /// <summary>
    /// The node stores the groups of a topic in a database with these seats. Until it is told, a
    /// topic has none.
    /// </summary>
    public sealed record SeatsListed(TopicId Topic, GroupSeats Seats) : GroupSignal;

    /// <summary>The state of a group as this node or another seat has stored it.</summary>
    public sealed record Restored(GroupId Group, GroupState State) : GroupSignal;

    /// <summary>A timer or an answer that one group asked for.</summary>
    public abstract record OfGroup(GroupId Group) : GroupSignal;

    public sealed record Due(GroupId Group, TimeSpan At) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.Locate"/>.</summary>
    public sealed record Located(GroupId Group, long Request, long Position) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.Read"/>.</summary>
    public sealed record PageRead(GroupId Group, long Request, GroupPage Page) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.Watch"/> with the newest position.</summary>
    public sealed record Grown(GroupId Group, long Position) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.Flush"/>.</summary>
    public sealed record Flushed(GroupId Group, long Version) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.ReadSeats"/>.</summary>
    public sealed record SeatsRead(GroupId Group, long Request) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.ListOccupants"/>.</summary>
    public sealed record OccupantsListed(GroupId Group, IReadOnlyList<Did>? Nodes) : OfGroup(Group);

    /// <summary>Answers <see cref="GroupEffect.FindStart"/>.</summary>
    public sealed record StartFound(GroupId Group, long Time, MessageFrontier Skipped)
        : OfGroup(Group);
}

/// <summary>A call to the <see cref="GroupCoordinator"/>, which answers each one.</summary>
internal abstract record GroupCall(GroupId Group, CallId Call)
    : Signal.CallToGroups(Group.Topic, Call)
{
    /// <summary>Starts this node's worker. Does nothing if it is running.</summary>
    public sealed record Join(GroupId Group, CallId Call, WorkerSettings Settings)
        : GroupCall(Group, Call);

    /// <summary>
    /// Stops the worker. Messages that are not settled within the grace are handled again.
    /// </summary>
    public sealed record Leave(GroupId Group, CallId Call, TimeSpan Grace) : GroupCall(Group, Call);

    /// <summary>
    /// Asks for messages, the oldest first. No other fetch gets one of their keys until they are
    /// settled. The answer is empty if none came within the wait, or the worker is leaving.
    /// </summary>
    public sealed record Fetch(GroupId Group, CallId Call, int MessagesMax, TimeSpan Wait)
        : GroupCall(Group, Call)
    {
        /// <summary>
        /// Takes as few buckets as it can, which leaves the others to the handlers that run beside
        /// this one, and takes a retry alone.
        /// </summary>
        public bool IsForHandler { get; init; }

        /// <summary>The time after which an unsettled message has failed; null for never.</summary>
        public TimeSpan? AckTimeout { get; init; }
    }

    /// <summary>
    /// Answered when a fetch would probably get messages, or the worker is leaving. It gives out
    /// nothing.
    /// </summary>
    public sealed record WaitForWork(GroupId Group, CallId Call) : GroupCall(Group, Call);

    /// <summary>Answered with the number of tokens that were still valid.</summary>
    public sealed record Settle(GroupId Group, CallId Call, ImmutableArray<Settlement> Settlements)
        : GroupCall(Group, Call);

    /// <summary>Forgets all groups of a topic that the node has left.</summary>
    public sealed record ForgetTopic(TopicId Topic, CallId Call) : GroupCall(new(Topic, ""), Call);

    /// <inheritdoc cref="GroupState.Reset"/>
    public sealed record Reset(GroupId Group, CallId Call, MessageFrontier Progress)
        : GroupCall(Group, Call)
    {
        /// <summary>
        /// Whether no member has answered this node yet. The reset then only creates the group, and
        /// loses against a group of that name that members have.
        /// </summary>
        public bool IsProvisional { get; init; }

        /// <summary>The dead letters that the reset closes.</summary>
        public MessageFrontier Letters { get; init; } = MessageFrontier.Empty;
    }

    /// <summary>
    /// Deletes the group on all members. It is declined with <c>group-in-use</c> while this node
    /// knows a live worker.
    /// </summary>
    public sealed record Delete(GroupId Group, CallId Call) : GroupCall(Group, Call)
    {
        /// <summary>The dead letters, which a later group of this name must not inherit.</summary>
        public MessageFrontier Letters { get; init; } = MessageFrontier.Empty;
    }

    /// <summary>Adds a command to the state, from which the message's worker takes it.</summary>
    public sealed record Command(GroupId Group, CallId Call, FailureCommand Decision)
        : GroupCall(Group, Call);

    /// <inheritdoc cref="GroupPauses.With"/>
    public sealed record Pause(GroupId Group, CallId Call, ulong Run, bool IsPaused)
        : GroupCall(Group, Call);

    /// <inheritdoc cref="GroupState.Discard"/>
    public sealed record Discard(GroupId Group, CallId Call, MessageFrontier Letters)
        : GroupCall(Group, Call);

    /// <inheritdoc cref="GroupState.Reopen"/>
    public sealed record Reopen(
        GroupId Group, CallId Call, MessageFrontier Messages, MessageFrontier Letters)
        : GroupCall(Group, Call);
}

/// <summary>What became of a message that was fetched.</summary>
internal enum DeliveryOutcome
{
    Handled,

    Failed,

    /// <summary>It was not tried, so no attempt is counted.</summary>
    Returned,

    /// <summary>It could not be tried, through no fault of its own, and is given out later.
    /// </summary>
    Postponed,

    /// <summary>It was erased or withdrawn after it was read, so its bucket reads again.</summary>
    Removed,

    /// <summary>Only another worker handles its type, so its bucket waits.</summary>
    LeftToOthers,
}

internal readonly record struct Settlement(long Token, DeliveryOutcome Outcome, string Error = "")
{
    /// <summary>Whether a failure makes a dead letter at once, because no retry can help.</summary>
    public bool IsFinal { get; init; }

    /// <summary>What a failed handler has published; see <see cref="FailedOutputs"/>.</summary>
    public ImmutableHashSet<UInt128>? Published { get; init; }
}
