namespace Gossip.Actors.Trust;

/// <summary>
/// Latest attestation of one identity about another: with its entry, and the time at which its
/// author claims to have written it (Unix milliseconds).
/// </summary>
public sealed record TrustEdge(
    Did From, Did To, TrustWeight Weight, string Note, long Time, EntryId Entry);
