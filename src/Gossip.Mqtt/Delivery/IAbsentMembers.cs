using Gossip.Actors;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Delivery;

/// <summary>Knows the members of shared subscriptions that the consumer groups do not show.
/// </summary>
internal interface IAbsentMembers
{
    /// <summary>Whether this node knows enough of the sessions to drop a message.</summary>
    bool AreKnown();

    /// <inheritdoc cref="SilentWorkers.AddTo"/>
    List<GroupWorkerStatus> AddSilent(IReadOnlyList<GroupWorkerStatus> listed, string group);

    /// <summary>Whether a message must wait for a persistent session. It logs that.</summary>
    /// <param name="filter">The filter of the subscription.</param>
    /// <param name="message">A message that no member at this node has taken.</param>
    /// <param name="members">The members at this node, or null if there are none.</param>
    /// <param name="isAsked">Whether another node answers for its connected clients.</param>
    bool MustWait(
        string filter, Publication message, SharedMembers? members, Func<string, bool> isAsked);
}
