namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Says whether a node has, expects or can have peers, which decides what it waits for.
/// PeerExpectationsTests has a table of the answers in each situation.
/// </summary>
internal sealed class PeerExpectations(
    NodeContext node, PeerAdministration peers, NodeFacts facts, PeerHistory history,
    KnownPeersFile knownPeers, bool hasPeerSources, bool isSecretNew) : IPeerExpectations
{
    private readonly GossipOptions _options = node.Options;
    private readonly bool _isKnownToMembers = node.Options.IsKnownToMembers;

    /// <summary>Whether the settings let any peer be a cluster member.</summary>
    public bool CanHaveMembers { get; } = node.Options.HasMembers;

    // No other node can have a secret that this one has just created.
    public bool CanHaveOlderMembers =>
        CanHaveMembers && (!isSecretNew || _options.Members.Count > 0 || _options.HasSeat);

    // Another service may be scaled to zero, so no instance waits to be dialed by one.
    public bool AwaitsMembers =>
        CanHaveOlderMembers && _isKnownToMembers && facts.Siblings?.AreOutsidersServices != true;

    // A member with a disk can dial in with the database's secret, which no setting shows.
    public bool HasOnlySeatedMembers => !_options.HasSeatlessMembers && !DiscoversPeers
        && facts.Siblings?.HaveMetNoDisk == true;

    /// <summary>Whether the settings let any peer replicate a public topic.</summary>
    public bool CanSharePublicTopics => CanHaveMembers || !_options.HasGuests;

    public bool HasBootstrap => _options.Bootstrap.Count > 0;

    public bool DiscoversPeers =>
        _options.Discovery.Multicast == MulticastMode.On || hasPeerSources;

    public bool KnowsOrSeeksPeers =>
        HasBootstrap || DiscoversPeers || HasOccupiedSeats
        || (_options.HasSeatlessMembers && (facts.Discovered.All.Any() || peers.HasPeers));

    /// <summary>
    /// Whether the node offers its entries to peers at shutdown. One that never had or sought a
    /// peer, as in a test, is meant to hold the only copy.
    /// </summary>
    public bool NeedsEvacuation => KnowsOrSeeksPeers || facts.Members.All.Length > 0;

    /// <summary>
    /// Whether the node accepts no connections, has no way to find a peer, and remembers none from
    /// an earlier run.
    /// </summary>
    public bool IsStandalone => _options.Listen is null && !SeeksOrRemembersPeers;

    /// <summary>Whether the node has ever had a peer, or is configured to have one.</summary>
    public bool ExpectsPeers => SeeksOrRemembersPeers || !history.IsEmpty || !peers.Peers.IsEmpty
        || _options.Members.Any(key => key != node.Self.Did);

    /// <summary>A lone instance has nobody to compare with, because its store is shared.</summary>
    public bool ExpectsComparison => _options.HasSeat ? KnowsOrSeeksPeers : ExpectsPeers;

    /// <summary>Whether the node expects peers that can be neither members nor guests.</summary>
    public bool LacksMemberSettings => !CanHaveMembers && !_options.HasGuests && ExpectsPeers;

    /// <summary>Whether a hub or a member is likely to connect and confirm the clock.</summary>
    public bool ExpectsClockWitness => _options.IsSite
        || (CanHaveMembers && (HasBootstrap || DiscoversPeers || HasOtherSeats))
        || facts.FindAwaitedMembers(node).Any();

    private bool HasOccupiedSeats => facts.Siblings?.AnyRuns == true;

    // Vacant seats count too, because all instances may be starting again at the same time.
    private bool HasOtherSeats => facts.Siblings?.Keys.Count() > 1;

    // The file of known peers also has the address of this node.
    private bool SeeksOrRemembersPeers => _options.HasSeat
        || NeedsEvacuation || knownPeers.Load().Any(peer => peer.Did != node.Self.Did);

    /// <summary>
    /// Whether a peer may connect soon. At its first start, a node that listens may replace another
    /// one, whose peers it does not know until they dial it.
    /// </summary>
    public bool MayConnect(bool isFirstStart) =>
        !_options.HasSeatlessMembers ? HasOccupiedSeats
        : node.Self.ListenAddress.Length == 0 ? !peers.Peers.IsEmpty
        : isFirstStart || ExpectsPeers;

    // A first start with a prepared identity looks like a replaced store, and must not be slow.
    public bool ExpectsOwnEntries(bool isRestored, bool isInDoubt) =>
        !_options.HasSeatlessMembers ? HasOccupiedSeats && (isRestored || isInDoubt)
        : isRestored ? HasBootstrap || _options.Listen is not null
        : HasBootstrap && isInDoubt;
}
