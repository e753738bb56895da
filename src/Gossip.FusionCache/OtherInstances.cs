using Gossip.Actors;
using Gossip.Actors.Packages;

namespace Gossip.FusionCache;

/// <summary>Tells whether a node's peers can be other instances of the application.</summary>
internal static class OtherInstances
{
    /// <summary>A hub and its sites are not instances of one application.</summary>
    public static bool MayBeConnected(GossipNode node) => NodePeers.CanBeGuests(node)
        ? node.ConnectedPeersOf(NotificationBatch.Topic).Count > 0
        : node.Status().PeersConnected > 0;
}
