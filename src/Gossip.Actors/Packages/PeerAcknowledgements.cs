namespace Gossip.Actors.Packages;

/// <summary>Tells a package whether a wait for peers can succeed.</summary>
internal static class PeerAcknowledgements
{
    /// <summary>Whether a connected peer counts toward <see cref="Acks.Peers"/> in a topic.
    /// </summary>
    public static bool AreAvailable(GossipNode node, string topic) => node.HasCountedPeer(topic);
}
