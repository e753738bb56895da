using Gossip.Actors.Protocol;

namespace Gossip.Actors.Remoting;

/// <summary>Checks the seat that a peer claims against this node's own database.</summary>
internal interface ISeatAdmission
{
    Task<SeatVerdict> JudgeAsync(Did peer, SeatClaim? claim, CancellationToken stop);
}

internal enum SeatVerdict
{
    /// <summary>The peer has a disk, so the rules for keys and secrets apply.</summary>
    NoSeat,

    /// <summary>The peer holds its seat, which makes it a member.</summary>
    Confirmed,

    /// <summary>The peer has lost its seat, or uses a copy of the database.</summary>
    Refused,
}
