using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.FusionCache;

/// <summary>Tells whether a node's peers can be other instances of the application.</summary>
internal static class OtherInstances
{
    /// <summary>A hub and its sites are not instances of one application.</summary>
    public static bool MayBeConnected(GossipNode node) => NodePeers.CanBeGuests(node)
        ? AreConnected(node)
        : node.Status().PeersConnected > 0;

    /// <summary>Whether a connected peer is known to share the topic.</summary>
    public static bool AreConnected(GossipNode node)
    {
        try
        {
            return node.ConnectedPeersOf(NotificationBatch.Topic).Count > 0;
        }
        catch (GossipException)
        {
            // The node has stopped, or an operator has left the topic.
            return false;
        }
    }
}
