namespace Gossip.Actors.Node.Roles;

/// <summary>
/// The role of the other nodes that share this node's store. The node reads their entries from the
/// store, so it need not wait for them as it does for other members. Thread-safe.
/// </summary>
internal interface ISiblings
{
    /// <summary>The keys of all siblings, running or not, and the key of this node.</summary>
    IEnumerable<Did> Keys { get; }

    /// <summary>Whether a sibling runs, or is expected back soon.</summary>
    bool AnyRuns { get; }

    /// <summary>The instances of this application that run, but are not connected.</summary>
    IEnumerable<Did> Unconnected { get; }

    /// <summary>Whether the store's clock agrees with this node's, which needs no witness then.
    /// </summary>
    bool ConfirmsClock { get; }

    /// <summary>Whether the node was away for so long that members outside may have unmet news.
    /// </summary>
    bool WasLongAway { get; }

    /// <summary>Whether the members outside the store are known to be other services.</summary>
    bool AreOutsidersServices { get; }

    /// <summary>Whether it is known that no member with a disk of its own has connected.</summary>
    bool HaveMetNoDisk { get; }

    /// <summary>What the siblings keep from this node's retention.</summary>
    ISharedHolds Holds { get; }

    /// <summary>Whether a key is a sibling's. That is known as soon as it has connected.</summary>
    bool Includes(Did peer);

    /// <summary>Whether a key is that of a sibling for which nobody waits any more.</summary>
    bool IsAway(Did peer);

    /// <summary>Whether a sibling runs an earlier release, whose entries arrive only by gossip.
    /// </summary>
    bool HasOwnTables(Did peer);

    /// <summary>Whether this node finds a sibling's entries of a topic in the store.</summary>
    bool IsReadDirectly(Did peer, TopicId topic);

    /// <summary>Whether only the siblings are known to have a topic.</summary>
    bool AreAloneIn(TopicId topic);

    /// <summary>Whether this node does the work of a sibling that nobody runs.</summary>
    bool StandsInFor(Did peer, TopicId topic);

    /// <summary>Returns since when a sibling that has just connected had been running unreached.
    /// </summary>
    TimeSpan? FindUnreachedSince(Did peer);

    /// <summary>Returns how far a topic is with its first <see cref="CatchUpAsync"/>.</summary>
    SiblingStage StageOf(TopicId topic);

    /// <summary>Completes when the node has delivered all that the store had at this call.
    /// </summary>
    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    Task CatchUpAsync(TopicId topic);

    /// <summary>
    /// Returns whether the node has just caught up. If not, it keeps catching up in the background
    /// until the caller asks again.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="resumedAt">A question from before this time does not count.</param>
    /// <param name="askInterval">The time within which a caller that waits asks again.</param>
    bool IsCurrent(TopicId topic, TimeSpan resumedAt, TimeSpan askInterval);
}
