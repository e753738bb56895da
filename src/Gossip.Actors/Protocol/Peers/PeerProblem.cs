namespace Gossip.Actors.Protocol.Peers;

/// <summary>Why a node that answers does not replicate everything with this one.</summary>
internal enum PeerProblemKind
{
    WrongNetwork,

    /// <inheritdoc cref="GossipMessage.Hello.IsOutdated"/>
    Outdated,

    /// <summary>The peer has blocked or banned this node.</summary>
    BarredByPeer,

    /// <summary>A new connection worked at first, and then nothing arrived any more.</summary>
    Stalled,

    DifferentSecret,

    PeerHasNoSecret,

    NoOwnSecret,

    /// <summary>The peer accepts only cluster members, and this node has no secret.</summary>
    SecretRequired,

    /// <summary>The peer accepts only cluster members, and not this node's secret.</summary>
    NotAccepted,

    /// <summary>This node accepts guests, but nothing invites the peer.</summary>
    NotInvited,

    /// <summary>The peer has refused this node, which is part of a fleet.</summary>
    NotInvitedByPeer,

    /// <summary>The two databases have the same id or keys, but not the same seats.</summary>
    DatabaseCopy,

    /// <summary>The peer is on loopback without a secret, and another user runs it.</summary>
    OtherUser,

    /// <summary>The peer is only invited, at a node that is not set up for guests.</summary>
    Guest,

    /// <summary>This node is a site, and has the member secret of its hub.</summary>
    HubSecret,
}

/// <summary>A problem that was seen on a connection with a peer.</summary>
/// <param name="Peer">The key that the connection proved.</param>
/// <param name="Address">Where the peer is; empty if that is unknown.</param>
/// <param name="Kind">What is wrong.</param>
/// <param name="Detail">
/// Text that the peer may have chosen. For a stall, it identifies the peer's process. For an
/// outdated peer, it is the peer's name.
/// </param>
internal sealed record PeerProblem(
    Did Peer, string Address, PeerProblemKind Kind, string Detail = "")
{
    /// <summary>Whether one side closed the connection because of it.</summary>
    public bool IsRefusal { get; init; } = true;

    /// <summary>
    /// Whether the peer connected to this node. Anyone can do that, and claim any address.
    /// </summary>
    public bool IsIncoming { get; init; }

    /// <summary>
    /// Whether the peer is a cluster member, is invited, or has answered at a bootstrap address. A
    /// stranger cannot claim that. It is known only for the problems of a session.
    /// </summary>
    public bool IsExpected { get; init; }

    /// <summary>Whether the peer is an instance of a service with another database.</summary>
    public bool IsOtherDatabase { get; init; }

    public bool IsAboutSecret => Kind is PeerProblemKind.DifferentSecret
        or PeerProblemKind.PeerHasNoSecret or PeerProblemKind.NoOwnSecret
        or PeerProblemKind.SecretRequired or PeerProblemKind.NotAccepted or PeerProblemKind.Guest
        or PeerProblemKind.NotInvited or PeerProblemKind.NotInvitedByPeer
        or PeerProblemKind.DatabaseCopy or PeerProblemKind.OtherUser or PeerProblemKind.HubSecret;

    /// <summary>Whether it cannot be intended. An open network has nodes without a secret.
    /// </summary>
    public bool IsFault => IsRefusal || Kind == PeerProblemKind.DifferentSecret;

    /// <summary>What is wrong and what to do, to follow the peer's name.</summary>
    public string Advice => Kind switch
    {
        PeerProblemKind.NoOwnSecret when IsOtherDatabase =>
            $"uses another database, and this service has no member secret. {GiveBoth}",
        PeerProblemKind.PeerHasNoSecret when IsOtherDatabase =>
            $"uses another database, and has no member secret. {GiveBoth}",
        PeerProblemKind.DifferentSecret when IsOtherDatabase =>
            $"uses another database, and has a different member secret. {GiveBoth}",
        PeerProblemKind.DatabaseCopy =>
            "has a database of the same origin, but with other seats. Unless one of the two nodes "
            + "has just lost its seat, one database is a copy of the other. A copy for testing "
            + "must stay apart. Only to start a new service from a copy, stop that service, and "
            + "run this in the copy: DROP SCHEMA gossip_seats CASCADE",
        PeerProblemKind.Guest =>
            "is a guest, and gets only the owned topics that it is invited to. If that is "
            + "intended, set admit-invited = on. Only your own nodes share a member secret.",
        PeerProblemKind.OtherUser =>
            "is run by another user of this machine. If it should be a cluster member, give both "
            + "nodes the same member secret, or run both as one user.",
        PeerProblemKind.HubSecret =>
            $"is this site's hub, and a site must not have the hub's secret. {HubSecretRemedy}",
        PeerProblemKind.Outdated => $"{OutdatedCause} {Handshake.UpgradeAdvice}",
        PeerProblemKind.WrongNetwork =>
            $"uses another network name ({Shown}). Set the same gossip.network on both nodes.",
        PeerProblemKind.BarredByPeer =>
            $"has blocked or banned this node ({Shown}). Run gossip peers there to see how to lift "
            + "that.",
        PeerProblemKind.Stalled =>
            "connects again and again, but each connection stops transferring data. This happens "
            + "when a node is short of CPU time or is paused repeatedly, or when the network drops "
            + "large packets. For the last, check the MTU of the path, and let ICMP \"packet too "
            + "big\" messages through.",
        PeerProblemKind.DifferentSecret => $"has a different member secret. {CopyIt}",
        PeerProblemKind.PeerHasNoSecret =>
            "has no member secret. If it should be a cluster member, give it this node's "
            + "member-secret-file.",
        PeerProblemKind.NoOwnSecret =>
            $"has a member secret, but this node has none. To join its cluster, {GetIt}",
        PeerProblemKind.SecretRequired =>
            $"accepts only cluster members, and this node has no member secret. To join, {GetIt}",
        PeerProblemKind.NotInvited =>
            "is not invited. If it is a site of this hub, add it with gossip fleet add. If it is "
            + $"this site's hub, list it in join-offers-from. {ShareIt}",
        PeerProblemKind.NotInvitedByPeer =>
            "has not invited this node, or has removed it. If it is this site's hub, run gossip "
            + $"fleet add there with this node's DID. {ShareIt}",
        _ => $"accepts only cluster members, and refused this node's member secret. {CopyIt}",
    };

    public static string OutdatedCause =>
        "runs Gossip 0.5.0 or earlier, which cannot replicate with this version.";

    public static string HubSecretRemedy =>
        "Remove member-secret and member-secret-file from this site, or give its nodes a secret of "
        + "their own, and restart them. Also replace the secret at the hub.";

    private static string GiveBoth =>
        "If the two services should exchange messages, give both the same member-secret "
        + "(Gossip:MemberSecret). Never give production's secret to a copy for testing.";

    private static string CopyIt =>
        "Copy the member-secret-file of a working cluster member to the node that differs, and "
        + $"restart that node. {NotForSites}";

    private static string NotForSites =>
        "A site needs the preset site instead, and never its hub's secret.";

    private static string ShareIt =>
        "Only the nodes of one hub, or of one site, share a member secret.";

    private static string CheckIt =>
        "Anyone can connect to this node, so first check that this DID is one of yours.";

    private static string GetIt =>
        "copy the secret from a cluster member and set member-secret-file, or add this node's key "
        + $"to members there. {NotForSites}";

    private string Shown => new([.. Detail.Where(c => !char.IsControl(c))]);

    public override string ToString() => (IsIncoming, Address) switch
    {
        (false, "") => $"{Peer} {Advice}",
        (false, _) => $"{Peer} at {Address} {Advice}",
        (true, "") => $"{Peer} {Advice} {CheckIt}",
        (true, _) => $"{Peer}, which claims the address {Address}, {Advice} {CheckIt}",
    };
}
