using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>A node's connections with the other instances of its database.</summary>
internal static class SeatConnections
{
    extension(PeerConnections connections)
    {
        /// <summary>The seats with which peers are connected now.</summary>
        public IEnumerable<SeatClaim> Seats => connections.Open.Select(ClaimOf).OfType<SeatClaim>();

        /// <summary>Whether a seat is connected, and not through the database.</summary>
        public bool ReachDirectly(Seat seat) =>
            connections.Seats.Contains(seat.Claim) && !connections.HasTunnel(seat.Did);

        /// <summary>Closes the connections of the instances whose seats others have taken.
        /// </summary>
        public Task CloseSupersededAsync(SeatList seats) => connections.CloseAsync(
            one => ClaimOf(one) is { } claim && seats.IsSuperseded(one.Peer, claim),
            PeerConnections.Superseded);
    }

    private static SeatClaim? ClaimOf(Association association) =>
        association.Place is { IsHere: true } here ? new((long)here.Number, here.Instance) : null;
}
