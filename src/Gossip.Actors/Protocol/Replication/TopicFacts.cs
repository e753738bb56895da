using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// What the rest of the node knows about a topic. Its actor reads these facts before each step, and
/// passes any change as <see cref="Signal.FactsChanged"/>, so they are never older than the step.
/// Those that belong to <see cref="CostlyFacts"/> are read only for a step that can use them.
/// </summary>
internal readonly record struct TopicFacts()
{
    /// <summary>Whether this node is still making its first copy of the topic.</summary>
    public bool IsFirstCopy { get; init; }

    /// <summary>Whether a peer has shown in this run that the store lacks own entries.</summary>
    public bool IsLossRevealed { get; init; }

    /// <summary>Whether an earlier run has found such a loss, and not finished its recovery.
    /// </summary>
    public bool IsRecovering { get; init; }

    /// <summary>
    /// Whether the store and all readers can do without old entries, and accept empty positions in
    /// their place.
    /// </summary>
    public bool AcceptsGaps { get; init; }

    /// <summary>
    /// Whether the topic's reader has just given up all entries so far. No entry that is published
    /// afterwards is skipped for this reason.
    /// </summary>
    public bool IsUnused { get; init; }

    /// <summary>Whether the node doubts its clock, and does not know the right time.</summary>
    public bool IsTimeUnknown { get; init; }

    /// <summary>The peers and addresses that the node dials.</summary>
    public ImmutableArray<PeerView> Peers { get; init; } = [];

    /// <summary>What each consumer group has handled.</summary>
    public ImmutableArray<MessageFrontier> Handled { get; init; } = [];

    /// <summary>
    /// Whether a consumer group has handled a slot above this head. Its progress can outlive all
    /// copies of those entries, and it would then skip the next messages in their slots.
    /// </summary>
    public bool IsHandledBeyond(LastSlot head) =>
        Handled.Any(progress => progress.Find(LogKey.Of(head.Log))?.LastSeq > head.Seq);
}

/// <summary>The <see cref="TopicFacts"/> that take too long to read before every step.</summary>
/// <param name="Gaps">Stands for <see cref="TopicFacts.AcceptsGaps"/>.</param>
/// <param name="Use">Stands for <see cref="TopicFacts.IsUnused"/>, which binds the reader.</param>
/// <param name="Claims">Stands for the time, the peers and what is handled.</param>
internal readonly record struct CostlyFacts(bool Gaps, bool Use, bool Claims);
