namespace Gossip.Actors.Protocol.Peers;

/// <summary>Identifies one taking of a seat.</summary>
/// <param name="Number">Rises with each taking.</param>
/// <param name="Instance">
/// The random id of the process that took the seat. Numbers can repeat after a restore.
/// </param>
internal readonly record struct SeatClaim(long Number, long Instance);
