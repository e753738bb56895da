using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Catches up with the shared database. A node has caught up in a topic when it has delivered all
/// that the database had when the node asked. See docs/internals/seats.md. Thread-safe.
/// </summary>
internal interface ISeatCatchUp
{
    /// <summary>Whether the node catches up with other seats in a topic that it has joined.
    /// </summary>
    bool Covers(TopicId topic);

    /// <summary>Catches up, as a publish must before it is signed.</summary>
    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    Task CatchUpAsync(TopicId topic);

    /// <summary>The same for a step that cannot be undone, and that is tried again later.</summary>
    Task<bool> TryCatchUpAsync(TopicId topic, CancellationToken stop);

    /// <summary>Merges the progress that the other seats have stored for the topic's groups.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    Task MergeGroupsAsync(TopicId topic);

    /// <summary>Lists who may run in the other seats now; null if that is unknown.</summary>
    Task<IReadOnlyList<Did>?> ListOccupantsAsync(TopicId topic);

    /// <summary>
    /// Returns whether the node has just caught up. If not, it keeps catching up in the background
    /// until the caller asks again.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="resumedAt">A question from before this time does not count.</param>
    /// <param name="askInterval">The time within which a caller that waits asks again.</param>
    bool IsCurrent(TopicId topic, TimeSpan resumedAt, TimeSpan askInterval);
}
