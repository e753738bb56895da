using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>Knows the members of shared subscriptions that the consumer groups do not show.
/// </summary>
internal interface IAbsentMembers
{
    /// <summary>Whether this node knows enough of the sessions to drop a message.</summary>
    bool AreKnown();

    /// <summary>Returns the listed workers, followed by the silent ones that may have a reader.
    /// </summary>
    IReadOnlyList<GroupWorkerStatus> AddSilent(
        IReadOnlyList<GroupWorkerStatus> listed, string group, string name);

    /// <summary>
    /// Returns the other nodes at which a persistent session is connected that could read a
    /// message. Such a node has no worker if the client's present rights do not let it join.
    /// </summary>
    IEnumerable<string> ListNodesOfReaders(string filter, Publication message);

    /// <summary>Returns a persistent session for which a message must wait, or null.</summary>
    /// <param name="filter">The filter of the subscription.</param>
    /// <param name="message">A message that no member at this node has taken.</param>
    /// <param name="isAsked">Whether another node answers for its connected clients.</param>
    ClientKey? FindReader(string filter, Publication message, Func<string, bool> isAsked);
}
