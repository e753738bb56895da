using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>
/// What <see cref="GossipNode.VerifyAsync"/> has found in a topic so far. It has read
/// <paramref name="Entries"/>, of <paramref name="Stored"/> that the store had counted.
/// </summary>
public sealed record TopicVerification(TopicName Topic, long Entries, long Stored)
{
    /// <summary>Whether the topic was read to its end: this is its last report.</summary>
    public bool IsComplete { get; init; }

    /// <inheritdoc cref="PeerExpectations.ExpectsComparison"/>
    internal bool ExpectsPeers { get; init; }

    /// <summary>Stored entries that cannot be read, or are not what their author signed.</summary>
    public long Damaged { get; init; }

    /// <summary>Entries that the store says it has, and does not find.</summary>
    public long Missing { get; init; }

    /// <summary>What is damaged or missing, at most 100 of it, by log and slot.</summary>
    public ImmutableArray<StoreDefect> Defects { get; init; } = [];

    /// <summary>The connected peers that carry the topic, compared before it was read.</summary>
    public ImmutableArray<VerifiedPeer> Peers { get; init; } = [];

    /// <summary>Whether everything is stored as it was signed.</summary>
    public bool IsIntact => Damaged + Missing == 0;
}

/// <summary>Damage in a store: in which slots of a log, and what, for people.</summary>
public sealed record StoreDefect(LogId Log, SeqRange Slots, string Reason);

/// <summary>Whether a peer holds the same entries as this node; if not, how the round ended.
/// </summary>
public sealed record VerifiedPeer(string Did, bool IsEqual, string Outcome);
