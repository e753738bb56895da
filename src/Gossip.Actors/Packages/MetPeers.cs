namespace Gossip.Actors.Packages;

/// <summary>Tells a package which peers may return. The list for people omits some of them.
/// </summary>
internal static class MetPeers
{
    /// <summary>Lists the peers of this run that have been neither removed nor replaced.</summary>
    public static IEnumerable<string> Of(GossipNode node) => node.ListMetPeers();

    /// <summary>
    /// Returns when a cluster member last vanished, in the time since the node's start. A change
    /// reveals even an absence that has begun and ended between two calls.
    /// </summary>
    public static TimeSpan FindLastLoss(GossipNode node) => node.Contact.LostAt;
}
