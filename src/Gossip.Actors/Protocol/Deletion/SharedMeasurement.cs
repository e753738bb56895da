namespace Gossip.Actors.Protocol.Deletion;

/// <summary>What the other nodes of a shared store add to the measurement of a topic.</summary>
/// <param name="Limits">The limits that replace this node's own.</param>
/// <param name="IsHeld">Whether another node holds entries that this one has released.</param>
/// <param name="HasTurn">Whether this node deletes a few entries now, or leaves them.</param>
/// <param name="Authors">The measured authors that use this store, or have used it.</param>
internal sealed record SharedMeasurement(
    SharedLimits Limits, bool IsHeld, bool HasTurn, IReadOnlySet<Did> Authors);
