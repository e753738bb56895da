namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// The decision about a peer that has greeted this node. Its session checks two things again. The
/// <see cref="Handshake"/> refuses another network, whose name a greeting can omit, and a
/// <see cref="Guest"/> can lose its invitation while it is connected.
/// </summary>
/// <param name="Standing">What the peer may do.</param>
/// <param name="Problem">What an operator should know about it; null if there is nothing.</param>
internal readonly record struct Admission(PeerStanding Standing, PeerProblemKind? Problem = null)
{
    /// <summary>Why the connection ends, if it does.</summary>
    public RefusalCause Cause { get; private init; } =
        Standing == PeerStanding.Refused ? RefusalCause.NotMember : RefusalCause.None;

    public static Admission Decide(AdmissionRules rules, PeerCredentials peer)
    {
        if (FindSeatRefusal(peer) is var cause and not RefusalCause.None)
        {
            // Instances of one database refuse each other briefly when a seat changes hands. That
            // needs no operator, and anybody can cause an incoming refusal.
            var isCopy = cause is RefusalCause.OwnSeatNotHeld or RefusalCause.SeatNotHeld
                && peer is { MayUseCopy: true, IsIncoming: false };
            return Refuse(cause, isCopy ? PeerProblemKind.DatabaseCopy : null);
        }

        // A node without a secret may be a site of this peer, and must not be told to copy one.
        var mayBeSite = peer.ExpectsGuests && !rules.HasSecret;
        if (peer.HasRefused)
        {
            return Refuse(RefusalCause.ByPeer, peer.UsesOtherDatabase ? FindMismatch(rules, peer)
                : rules.ExpectsGuests || mayBeSite || peer.IsInvited
                    ? PeerProblemKind.NotInvitedByPeer
                : rules.HasSecret ? PeerProblemKind.NotAccepted
                : PeerProblemKind.SecretRequired);
        }

        // As a cluster member of its hub, a site would read and write the hub's own topics.
        if (rules.Hubs is { } hubs && (peer.IsHub || hubs.Contains(peer.Key))
            && peer is { Secret: SecretProof.Valid, IsSelf: false })
        {
            return Refuse(RefusalCause.NotMember, PeerProblemKind.HubSecret);
        }

        // A dump contains the keys of its seats, so only the secret admits another database.
        var isNamed = rules.Members.Contains(peer.Key)
            || (rules.TrustsLoopback && peer.Origin == PeerOrigin.OwnUser);
        var standing =
            peer.Seat == SeatCheck.Held || peer.Secret == SecretProof.Valid ? PeerStanding.Member
            : peer.UsesOtherDatabase ? PeerStanding.Refused
            : isNamed ? PeerStanding.Member
            : !rules.MembersOnly ? PeerStanding.Stranger
            : peer.IsInvited ? PeerStanding.Guest
            : PeerStanding.Refused;

        // Where guests are not expected, one with a wrong secret may be meant to be a member.
        var problem = standing switch
        {
            PeerStanding.Member => null,

            // Two nodes of a hub that are only guests of each other both handle every message.
            PeerStanding.Guest when rules.IsHub && peer.IsHub => FindMismatch(rules, peer),
            PeerStanding.Guest => rules.ExpectsGuests ? null : PeerProblemKind.Guest,
            PeerStanding.Refused when rules.ExpectsGuests => PeerProblemKind.NotInvited,
            _ when rules.TrustsLoopback && peer.Origin == PeerOrigin.OtherUser =>
                PeerProblemKind.OtherUser,
            _ => mayBeSite ? null : FindMismatch(rules, peer),
        };

        // A connection to the node's own address must get far enough to be recognized as such, and
        // the session tells another network why it ends. Neither may join the Akka cluster.
        return standing == PeerStanding.Refused
            ? new(peer.IsSelf ? PeerStanding.Stranger : standing, problem)
            : peer.IsOfOtherNetwork ? new(PeerStanding.Stranger, PeerProblemKind.WrongNetwork)
            : new(standing, problem);
    }

    private static Admission Refuse(RefusalCause cause, PeerProblemKind? problem) =>
        new(PeerStanding.Refused, problem) { Cause = cause };

    /// <summary>A copy of a database has its secret, so no secret makes up for a seat.</summary>
    private static RefusalCause FindSeatRefusal(PeerCredentials peer) => peer switch
    {
        { OwnSeat: SeatCheck.NotHeld } => RefusalCause.OwnSeatNotHeld,
        { OwnSeat: SeatCheck.Unchecked } => RefusalCause.OwnSeatUnchecked,
        { Seat: SeatCheck.NotHeld } => RefusalCause.SeatNotHeld,
        { Seat: SeatCheck.Unchecked } => RefusalCause.SeatUnchecked,
        _ => RefusalCause.None,
    };

    /// <summary>Returns null if neither side has or needs a secret.</summary>
    private static PeerProblemKind? FindMismatch(AdmissionRules rules, PeerCredentials peer) =>
        (rules.HasSecret, peer.Secret) switch
        {
            (true, SecretProof.None) => PeerProblemKind.PeerHasNoSecret,
            (true, _) => PeerProblemKind.DifferentSecret,
            (false, SecretProof.None) when !peer.UsesOtherDatabase => null,
            _ => PeerProblemKind.NoOwnSecret,
        };
}

internal enum PeerStanding
{
    /// <summary>The connection ends.</summary>
    Refused,

    /// <summary>An unknown peer, which only an open network replicates with.</summary>
    Stranger,

    /// <summary>It gets only the owned topics that it is invited to.</summary>
    Guest,

    Member,
}

internal enum RefusalCause
{
    None,

    /// <summary>The peer is neither a member nor a guest.</summary>
    NotMember,

    /// <summary>The peer takes this node for neither.</summary>
    ByPeer,

    SeatNotHeld,
    SeatUnchecked,
    OwnSeatNotHeld,
    OwnSeatUnchecked,
}

/// <summary>What a shared database says about the seat of a node that greets.</summary>
internal enum SeatCheck
{
    NotNeeded,
    Held,
    NotHeld,

    /// <summary>The database cannot be reached.</summary>
    Unchecked,
}

/// <summary>The settings on which an <see cref="Admission"/> depends.</summary>
internal sealed record AdmissionRules
{
    public bool MembersOnly { get; init; }

    public IReadOnlyCollection<Did> Members { get; init; } = [];

    public bool HasSecret { get; init; }

    /// <inheritdoc cref="GossipOptions.TrustsLoopback"/>
    public bool TrustsLoopback { get; init; }

    /// <inheritdoc cref="GossipOptions.HasGuests"/>
    public bool ExpectsGuests { get; init; }

    public bool IsHub { get; init; }

    /// <inheritdoc cref="GossipOptions.HubsOfSite"/>
    public IReadOnlyCollection<Did>? Hubs { get; init; }
}

/// <summary>What a peer has proved or said in its greeting, and what is known about it.</summary>
/// <param name="Key">The key that its connection has proved.</param>
internal sealed record PeerCredentials(Did Key)
{
    public bool IsSelf { get; init; }

    public SecretProof Secret { get; init; }

    public PeerOrigin Origin { get; init; }

    /// <summary>Whether it has dialed this node.</summary>
    public bool IsIncoming { get; init; }

    /// <summary>What this node's database says about its seat.</summary>
    public SeatCheck Seat { get; init; }

    /// <summary>What it says about this node's seat.</summary>
    public SeatCheck OwnSeat { get; init; }

    /// <summary>Whether both use a database, and it is no running instance of this node's.
    /// </summary>
    public bool MayUseCopy { get; init; }

    /// <summary>Whether this node accepts guests, and a policy or a setting names it.</summary>
    public bool IsInvited { get; init; }

    public bool UsesOtherDatabase { get; init; }

    public bool IsOfOtherNetwork { get; init; }

    /// <summary>Whether it is a hub or a site, or has a policy that names this node.</summary>
    public bool ExpectsGuests { get; init; }

    /// <summary>Whether it says that it is a hub, which 0.6.0 never does.</summary>
    public bool IsHub { get; init; }

    /// <summary>Whether it has refused this node.</summary>
    public bool HasRefused { get; init; }
}

/// <summary>What a peer has shown of a member secret.</summary>
internal enum SecretProof
{
    None,
    Wrong,
    Valid,
}

/// <summary>Where the other end of a connection is.</summary>
internal enum PeerOrigin
{
    Remote,

    /// <summary>On loopback, and run by neither this node's user nor root.</summary>
    OtherUser,

    /// <summary>On loopback, and not known to be run by another user.</summary>
    OwnUser,
}
