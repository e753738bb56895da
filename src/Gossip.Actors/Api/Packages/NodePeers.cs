namespace Gossip.Actors.Api.Packages;

/// <summary>Tells a package which peers its node has, expects or can have.</summary>
internal static class NodePeers
{
    /// <inheritdoc cref="PeerExpectations.ExpectsPeers"/>
    public static bool AreExpected(GossipNode node) => node.PeerExpectations.ExpectsPeers;

    /// <inheritdoc cref="PeerExpectations.CanHaveMembers"/>
    public static bool CanBeMembers(GossipNode node) => node.PeerExpectations.CanHaveMembers;

    /// <inheritdoc cref="PeerExpectations.LacksMemberSettings"/>
    public static bool LackMemberSettings(GossipNode node) =>
        node.PeerExpectations.LacksMemberSettings;

    /// <inheritdoc cref="PeerExpectations.CanSharePublicTopics"/>
    public static bool CanSharePublicTopics(GossipNode node) =>
        node.PeerExpectations.CanSharePublicTopics;

    /// <inheritdoc cref="PeerExpectations.MayConnect"/>
    public static bool MayConnect(GossipNode node, bool isFirstStart) =>
        node.PeerExpectations.MayConnect(isFirstStart);

    /// <summary>For how long after its start members that it does not know may dial the node.
    /// </summary>
    public static TimeSpan RedialWait(GossipNode node) =>
        node.PeerExpectations.AwaitsMembers ? node.Options.Times.RedialWait : TimeSpan.Zero;

    /// <summary>Whether the node is meant to have peers that are not cluster members.</summary>
    public static bool CanBeGuests(GossipNode node) => node.Options.HasGuests;

    /// <summary>Returns the DIDs of the connected peers that replicate a topic.</summary>
    /// <exception cref="GossipException">topic-unknown.</exception>
    public static IReadOnlyList<string> ConnectedPeersOf(this GossipNode node, string topic) =>
        node.ListPeersWith(topic);

    /// <summary>
    /// Returns whether a node on another machine that is neither a member nor invited could
    /// connect to this one and replicate a topic. The topic need not be joined.
    /// </summary>
    public static bool IsOpenToStrangers(this GossipNode node, string topic) =>
        FleetTopics.LabelOf(topic) is null
        && AccessSettings.IsOpen(node.Options, node.Resolve(topic).Name);

    public static bool IsConnected(PeerView peer) => peer.IsConnected;

    public static bool IsBootstrap(GossipNode node, PeerView peer) =>
        node.Options.Bootstrap.Contains(peer.Address);

    public static bool IncludeConnectedMember(GossipNode node) => !node.Contact.Links.IsEmpty;

    /// <summary>Whether a connected peer counts toward <see cref="Acks.Peers"/>.</summary>
    public static bool CanAcknowledge(GossipNode node, string topic) => node.HasCountedPeer(topic);

    /// <summary>Lists the peers at the node's bootstrap addresses, connected or not.</summary>
    public static IEnumerable<PeerView> ListBootstrap(GossipNode node) =>
        node.Peers().Where(peer => IsBootstrap(node, peer));

    /// <summary>Whether the shared database lists an instance that has not connected yet.</summary>
    public static bool IncludeUnmetSeat(GossipNode node) =>
        node.SeatView?.Unreached.Values.Any(occupant => !occupant.WasMet) == true;

    /// <summary>
    /// Lists the peers of this run that have been neither removed nor replaced, and so may return.
    /// <see cref="GossipNode.Peers"/> omits some of them.
    /// </summary>
    public static IEnumerable<string> ListMet(GossipNode node) => node.ListMetPeers();

    /// <summary>
    /// Returns when a cluster member last vanished, in the time since the node's start. A change
    /// reveals even an absence that has begun and ended between two calls.
    /// </summary>
    public static TimeSpan FindLastLoss(GossipNode node) => node.Contact.LostAt;

    /// <summary>The same for a member that has announced its end.</summary>
    public static TimeSpan FindLastStop(GossipNode node) => node.Contact.StoppedAt;

    /// <summary>Whether a cluster member has announced its end, and has not returned.</summary>
    public static bool HasLeft(GossipNode node, string did) =>
        node.Contact.Among(member => $"{member}" == did) is { Links.IsEmpty: true } contact
        && contact.StoppedAt > contact.LostAt;

    /// <summary>
    /// Returns null if every node that can read or write a topic can do the same in another one,
    /// and otherwise a sentence that says why this is not certain. It compares the scopes and the
    /// policies that the node has now. A library can thus keep a second topic from weakening the
    /// first.
    /// </summary>
    /// <exception cref="ArgumentException">A text is not a topic name.</exception>
    public static string? FindWiderAccess(GossipNode node, string topic, string other)
    {
        return ReachOf(node.Resolve(topic).Name).FindExcessOver(ReachOf(node.Resolve(other).Name));

        TopicReach ReachOf(TopicName name)
        {
            var policy = name.IsPublic ? null : node.HubTopics.PolicyOf(name);
            return new(name, policy?.Terms?.Scope ?? node.Options.ScopeOf(name), policy);
        }
    }
}
