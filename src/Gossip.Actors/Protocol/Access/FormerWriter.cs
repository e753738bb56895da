namespace Gossip.Actors.Protocol.Access;

/// <summary>A key that could write until a revocation or a take-over.</summary>
/// <param name="Did">The key.</param>
/// <param name="RevokedAt">When that was, in Unix milliseconds by its signer's clock.</param>
/// <param name="WasOwner">Whether it owned the topic until a successor took over.</param>
internal sealed record FormerWriter(Did Did, long RevokedAt, bool WasOwner);
