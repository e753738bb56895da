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
/// <param name="database">The id that the peer has presented; empty if it has none.</param>
/// <param name="isAccepted">Whether the peer has dialed this node.</param>
internal sealed class SeatHandshake(
    IConnection connection, Membership members, ByteString database, bool isAccepted)
{
    /// <summary>Only another service needs the name, which must fit into the frame.</summary>
    public ByteString OwnApplication => members.IsForOtherDatabase
        ? ByteString.CopyFrom([
            .. ByteString.CopyFromUtf8(members.Seats!.Application)
                .Take(SeatSettings.ApplicationNameBytesMax)])
        : ByteString.Empty;

    /// <summary>Returns the peer's seat in this node's database, or null if it needs none.
    /// </summary>
    /// <param name="received">The peer's proof.</param>
    /// <param name="answers">Whether the peer is waiting for this node's decision.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="TransportException">One side refuses the other's seat.</exception>
    public async Task<SeatClaim?> ConfirmAsync(Proof received, bool answers, CancellationToken stop)
    {
        if (received.SeatRefused)
        {
            throw Refuse(
                "does not find this node's seat in its database. This node has lost the seat, or "
                + "the two use different databases, such as a copy.");
        }

        var presentsSeat = received.SeatNumber != 0 || !database.IsEmpty;
        if (received.Refused || members.Seats is not { } seats
            || !(seats.Lists(connection.Peer) || (presentsSeat && !members.IsForOtherDatabase)))
        {
            return null;
        }

        var claim = new SeatClaim((long)received.SeatNumber, received.SeatInstance);
        if (claim.Number != 0
            && await seats.ConfirmAsync(connection.Peer, claim, stop).ConfigureAwait(false))
        {
            return claim;
        }

        if (answers)
        {
            var refusal = new Proof { Refused = true, SeatRefused = true };
            await connection.SendAsync([refusal.ToByteArray()], stop).ConfigureAwait(false);
        }

        throw Refuse(
            "does not hold its seat in this node's database. It has lost the seat, or it uses "
            + "another database, such as a copy.");
    }

    /// <summary>Returns the service of a member that uses another database.</summary>
    public ServiceId? FindService(Proof received) => members.IsForOtherDatabase
        ? new(database.ToBase64(), Greeting.Show(received.Application))
        : null;

    /// <summary>
    /// Instances of one database refuse each other briefly when a seat changes hands or the
    /// database is down. That needs no operator, and anybody can cause an incoming refusal.
    /// </summary>
    private TransportException Refuse(string reason)
    {
        if (isAccepted || members.Seats?.IsRunning(connection.Peer) != false)
        {
            return new($"{connection.RemoteAddress} {reason}");
        }

        var kind = database.IsEmpty ? PeerProblemKind.EarlierSeat : PeerProblemKind.DatabaseCopy;
        var problem = new PeerProblem(connection.Peer, connection.RemoteAddress, kind);
        return new($"{connection.RemoteAddress} {problem.Advice}") { Problem = problem };
    }
}
