using Google.Protobuf;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Proof = Gossip.Actors.Wire.Proto.MembershipProof;

namespace Gossip.Actors.Remoting;

/// <summary>
/// The part of a <see cref="Greeting"/> that concerns shared databases. A copy of a database has
/// the same id, keys and secret, so only the claim of a seat tells its instances from real ones.
/// </summary>
/// <param name="connection">The connection with the peer.</param>
/// <param name="members">The rules that apply to the peer's database.</param>
/// <param name="greeting">The peer's first frame.</param>
/// <param name="isAccepted">Whether the peer has dialed this node.</param>
internal sealed class SeatHandshake(
    IConnection connection, Membership members, Wire.Proto.Greeting greeting, bool isAccepted)
{
    /// <summary>
    /// Whether this node reads the peer's proof before it sends its own, so that it can answer with
    /// a refusal instead.
    /// </summary>
    public bool Answers =>
        isAccepted && (members.IsRequired || (members.Seats is not null && HasDatabaseId));

    /// <summary>Only another service needs the name, which must fit into the frame.</summary>
    public ByteString OwnApplication => members.IsForOtherDatabase
        ? ByteString.CopyFrom([
            .. ByteString.CopyFromUtf8(members.Seats!.Application)
                .Take(SeatSettings.ApplicationNameBytesMax)])
        : ByteString.Empty;

    private bool HasDatabaseId => !greeting.Database.IsEmpty;

    private Seat? ListedSeat => members.Seats?.List.Find(connection.Peer);

    /// <summary>
    /// Whether the peer is an instance of this very database. A copy lists the same keys, but
    /// nobody renews them there with the original's addresses.
    /// </summary>
    private bool IsOwnInstance => ListedSeat is { } seat && seat.Claim != members.Seats!.Claim
        && (!seat.Listens || seat.Address == greeting.ListenAddress.ToStringUtf8())
        && members.Seats.List.StateOf(seat) == SeatState.Held;

    /// <summary>Returns the peer's seat in this node's database, or null if it needs none.
    /// </summary>
    /// <exception cref="TransportException">One side refuses the other's seat.</exception>
    public async Task<SeatClaim?> ConfirmAsync(Proof received, CancellationToken stop)
    {
        if (received.SeatRefused)
        {
            throw received.SeatUnchecked
                ? Fail("cannot check this node's seat, because it cannot reach its database.")
                : Refuse("does not find this node's seat in its database.");
        }

        var presentsSeat = received.SeatNumber != 0 || HasDatabaseId;
        var needsClaim = ListedSeat is not null || (presentsSeat && !members.IsForOtherDatabase);
        if (received.Refused || members.Seats is not { } seats || !needsClaim)
        {
            return null;
        }

        var claim = new SeatClaim((long)received.SeatNumber, received.SeatInstance);
        var isHeld = claim.Number == 0
            ? false
            : await seats.ConfirmAsync(connection.Peer, claim, stop).ConfigureAwait(false);
        if (isHeld == true)
        {
            return claim;
        }

        if (Answers)
        {
            Proof refusal =
                new() { Refused = true, SeatRefused = true, SeatUnchecked = isHeld is null };
            await connection.SendAsync([refusal.ToByteArray()], stop).ConfigureAwait(false);
        }

        throw isHeld is null
            ? Fail("cannot be checked, because this node cannot reach its database.")
            : Refuse("does not hold its seat in this node's database.");
    }

    /// <summary>Describes a member that uses another database.</summary>
    public ServiceSeat? FindServiceSeat(Proof received) => members.IsForOtherDatabase
        ? new(
            new(greeting.Database.ToBase64(), Greeting.Show(received.Application)),
            received.SeatNumber)
        : null;

    private TransportException Fail(string reason) => new($"{connection.RemoteAddress} {reason}");

    /// <summary>
    /// Instances of one database refuse each other briefly when a seat changes hands. That needs no
    /// operator, and anybody can cause an incoming refusal.
    /// </summary>
    private TransportException Refuse(string reason)
    {
        if (isAccepted || members.Seats is null || IsOwnInstance || !HasDatabaseId)
        {
            return new(
                $"{connection.RemoteAddress} {reason} One of the two has lost its seat, or uses "
                + "another database, such as a copy.")
            {
                IsOwnInstance = IsOwnInstance,
            };
        }

        var problem = new PeerProblem(
            connection.Peer, connection.RemoteAddress, PeerProblemKind.DatabaseCopy)
        {
            IsOtherDatabase = true,
        };
        return new($"{connection.RemoteAddress} {problem.Advice}") { Problem = problem };
    }
}

/// <summary>The seat of a member in another database, as that member describes it.</summary>
/// <param name="Service">Its service.</param>
/// <param name="Number">See <see cref="SeatClaim.Number"/>.</param>
internal sealed record ServiceSeat(ServiceId Service, ulong Number)
{
    public bool Supersedes(ServiceSeat? other) =>
        other?.Service == Service && other.Number < Number;
}
