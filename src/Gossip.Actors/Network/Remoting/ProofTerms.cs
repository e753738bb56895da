using Google.Protobuf;
using Proof = Gossip.Actors.Protocol.Wire.Proto.MembershipProof;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Translates between the proofs on one connection and its <see cref="Admission"/>: what the peer
/// has shown, what it is told, and what an operator is told. It does no I/O.
/// </summary>
/// <param name="Self">This node's greeting.</param>
/// <param name="Members">The rules that apply to the peer's database.</param>
/// <param name="Own">This side of the connection.</param>
/// <param name="Peer">The other side.</param>
/// <param name="IsAccepted">Whether the peer has dialed this node.</param>
internal sealed record ProofTerms(
    LocalGreeting Self, Membership Members, Membership.Party Own, Membership.Party Peer,
    bool IsAccepted)
{
    public Proof CreateProof()
    {
        var proof = new Proof
        {
            Proof = ByteString.CopyFrom(Members.Prove(Own, Peer)),
            Network = ByteString.CopyFromUtf8(Self.Network),
            TimeMs = (ulong)(Self.Now() ?? 0),
            ListsMembers = Self.KnownMembers is not null,
            ExplainsRefusal = Self.Evidence is not null,
            IsHub = Self.IsHub,
        };
        Members.Database?.Present(proof, Members.IsForOtherDatabase);
        return proof;
    }

    public Admission Decide(Proof received, DatabasePlace place, PeerOrigin origin, bool isInvited)
        => Admission.Decide(Members.Rules, new(Peer.Did)
        {
            IsSelf = Peer.Did == Own.Did,
            IsIncoming = IsAccepted,

            // A refusal has no proof, and only says whether its sender lacks a secret.
            Secret = !received.Refused ? Members.Verify(Peer, Own, received.Proof.Span)
                : received.LacksSecret ? SecretProof.None
                : SecretProof.Wrong,
            Origin = origin,
            Seat = place.Check,
            OwnSeat = !received.SeatRefused ? SeatCheck.NotNeeded
                : received.SeatUnchecked ? SeatCheck.Unchecked
                : SeatCheck.NotHeld,
            MayUseCopy = place.MayBeInCopy,
            IsInvited = isInvited,
            UsesOtherDatabase = Members.IsForOtherDatabase,
            IsOfOtherNetwork = !received.Network.IsEmpty && Self.Network is not ""
                && received.Network.ToStringUtf8() != Self.Network,
            ExpectsGuests = received.ExplainsRefusal,
            IsHub = received.IsHub,
            HasRefused = received.Refused,
        });

    /// <summary>
    /// Returns what a node sends that has waited for the peer's proof. It is null if the peer has
    /// refused this node.
    /// </summary>
    public Proof? AnswerTo(RefusalCause cause, Proof own) => cause switch
    {
        RefusalCause.None => own,
        RefusalCause.NotMember => new()
        {
            Refused = true,
            ExplainsRefusal = own.ExplainsRefusal,
            LacksSecret = Members is { IsForOtherDatabase: true, HasSecret: false },
        },
        RefusalCause.SeatNotHeld => new() { Refused = true, SeatRefused = true },
        RefusalCause.SeatUnchecked =>
            new() { Refused = true, SeatRefused = true, SeatUnchecked = true },
        _ => null,
    };

    public PeerProblem? ProblemOf(Admission admission, Proof received, string address) =>
        admission.Problem is not { } kind ? null : new(Peer.Did, address, kind)
        {
            Detail = kind == PeerProblemKind.WrongNetwork
                ? Handshake.NetworkMismatch(received.Network.ToStringUtf8(), Self.Network)
                : "",
            IsRefusal = admission.Standing == PeerStanding.Refused
                || kind == PeerProblemKind.WrongNetwork,
            IsIncoming = IsAccepted,
            IsOtherDatabase = Members.IsForOtherDatabase || kind == PeerProblemKind.DatabaseCopy,
        };

    /// <summary>Returns the error with which a refused connection ends.</summary>
    public static TransportException Explain(
        RefusalCause cause, PeerProblem? problem, DatabasePlace place, string address)
    {
        const string Either =
            "One of the two has lost its seat, or uses another database, such as a copy.";
        var reason = problem?.Advice ?? cause switch
        {
            RefusalCause.SeatNotHeld => $"does not hold its seat in this node's database. {Either}",
            RefusalCause.OwnSeatNotHeld =>
                $"does not find this node's seat in its database. {Either}",
            RefusalCause.SeatUnchecked =>
                "cannot be checked, because this node cannot reach its database.",
            RefusalCause.OwnSeatUnchecked =>
                "cannot check this node's seat, because it cannot reach its database.",
            _ => null,
        };
        var isStranger = cause == RefusalCause.NotMember;
        return new(isStranger
            ? $"{address} is not a cluster member.{(reason is null ? "" : $" It {reason}")}"
            : $"{address} {reason}")
        {
            IsStranger = isStranger,
            IsOwnInstance = place.IsOwnInstance
                && cause is RefusalCause.SeatNotHeld or RefusalCause.OwnSeatNotHeld,
            Problem = problem,
        };
    }
}
