namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>Compares the peers that a node expects with those that are connected.</summary>
internal sealed class ExpectedPeers(NodeContext node, MemberHistory members)
{
    /// <summary>
    /// Returns the addresses at which a peer is connected. A member that has dialed this node
    /// counts at the address that it names, because the next attempt to dial it can be seconds
    /// away. A stranger could name any address.
    /// </summary>
    /// <param name="peers">The peers that are connected, and the addresses that are dialed.</param>
    /// <param name="trusted">The links with members and with bootstrap peers.</param>
    public static HashSet<string> FindAnsweredAddresses(
        IEnumerable<PeerView> peers, IEnumerable<PeerLink> trusted) =>
    [
        .. from peer in peers
           where peer.IsConnected
           where peer.IsDialed || trusted.Any(link => link.Peer.ToString() == peer.Did)
           select peer.Address,
    ];

    /// <summary>
    /// Returns whether every bootstrap address is that of a connected member, and no known member
    /// is missing.
    /// </summary>
    /// <remarks>
    /// The member must advertise the address, because any other name can stand for several nodes.
    /// Members tell each other which members they remember, so a peer with data names those that
    /// have not dialed this node yet. A node that has no bootstrap address, or whose own address is
    /// one, is a seed and cannot know who will dial it.
    /// </remarks>
    /// <param name="trusted">The links with members and with bootstrap peers.</param>
    public bool AreAllConnected(IEnumerable<PeerLink> trusted)
    {
        var bootstrap = node.Options.Bootstrap;
        var advertised = trusted.Select(link => link.ListenAddress)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (bootstrap.Count == 0 || !advertised.IsSupersetOf(bootstrap)
            || !trusted.All(link => link.HasListedMembers))
        {
            return false;
        }

        var present = trusted.Select(link => link.Peer).Append(node.Self.Did).ToHashSet();
        return present.IsSupersetOf(members.Remembered.Concat(node.Options.Members));
    }
}
