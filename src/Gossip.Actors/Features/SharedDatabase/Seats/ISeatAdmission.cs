using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>What a handshake needs to know of this node's shared database.</summary>
internal interface ISeatAdmission
{
    /// <summary>The member secret that the database stores.</summary>
    byte[] Secret { get; }

    string Application { get; }

    /// <summary>This node's own seat; null for a check from outside the node.</summary>
    SeatClaim? Claim { get; }

    /// <summary>The list that was read last.</summary>
    SeatList List { get; }

    /// <summary>Whether a peer holds the seat that it claims; null if the database is down.
    /// </summary>
    Task<bool?> ConfirmAsync(Did peer, SeatClaim claim, CancellationToken stop);
}
