using Google.Protobuf;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Proto = Gossip.Actors.Protocol.Wire.Proto;
using Proof = Gossip.Actors.Protocol.Wire.Proto.MembershipProof;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Presents and checks seats in a <see cref="Greeting"/>. A copy of a database has the same id,
/// keys and secret, so only the claim of a seat tells its instances from real ones.
/// </summary>
internal sealed class SeatHandshake(ISeatAdmission seats) : IDatabaseAdmission
{
    public byte[] Secret => seats.Secret;

    public static SeatHandshake? Of(ISeatAdmission? seats) => seats is null ? null : new(seats);

    public void Present(Proof own, bool isToOtherDatabase)
    {
        own.SeatNumber = (ulong)(seats.Claim?.Number ?? 0);
        own.SeatInstance = seats.Claim?.Instance ?? 0;
        if (isToOtherDatabase)
        {
            // Only another service needs the name, which must fit into the frame.
            var name = ByteString.CopyFromUtf8(seats.Application);
            own.Application =
                ByteString.CopyFrom([.. name.Take(SeatSettings.ApplicationNameBytesMax)]);
        }
    }

    public async Task<DatabasePlace> CheckAsync(
        Did peer, Proto.Greeting greeting, Proof proof, bool usesOtherDatabase,
        CancellationToken stop)
    {
        var claim = new SeatClaim((long)proof.SeatNumber, proof.SeatInstance);
        var hasDatabase = !greeting.Database.IsEmpty;
        var needsClaim = seats.List.Find(peer) is not null
            || ((claim.Number != 0 || hasDatabase) && !usesOtherDatabase);
        var check = proof.Refused || proof.SeatRefused || !needsClaim ? SeatCheck.NotNeeded
            : claim.Number == 0 ? SeatCheck.NotHeld
            : await seats.ConfirmAsync(peer, claim, stop).ConfigureAwait(false) switch
            {
                true => SeatCheck.Held,
                false => SeatCheck.NotHeld,
                null => SeatCheck.Unchecked,
            };
        var isOwnInstance = IsOwnInstance(peer, greeting.ListenAddress.ToStringUtf8());
        return new(proof.SeatNumber, proof.SeatInstance, check)
        {
            IsOwnInstance = isOwnInstance,
            MayBeInCopy = hasDatabase && !isOwnInstance,
            Service = usesOtherDatabase && check == SeatCheck.NotNeeded
                ? new(greeting.Database.ToBase64(), Greeting.Show(proof.Application))
                : null,
        };
    }

    /// <summary>
    /// Whether the peer is an instance of this very database. A copy lists the same keys, but
    /// nobody renews them there with the original's addresses.
    /// </summary>
    private bool IsOwnInstance(Did peer, string address) =>
        seats.List is var list && list.Find(peer) is { } seat && seat.Claim != seats.Claim
        && (!seat.Listens || seat.Address == address) && list.StateOf(seat) == SeatState.Held;
}
