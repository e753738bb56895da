using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>What consumer groups need from a database that the node shares with other seats.
/// </summary>
internal interface ISharedGroups
{
    GroupSeats Seats { get; }

    /// <summary>Whether the other seats store the groups of a topic that the node has joined.
    /// </summary>
    bool Covers(TopicId topic);

    /// <summary>Merges the progress that the other seats have stored for the topic's groups.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    Task MergeGroupsAsync(TopicId topic);

    /// <summary>Lists who may run in the other seats now; null if that is unknown.</summary>
    Task<IReadOnlyList<Did>?> ListOccupantsAsync(TopicId topic);
}
