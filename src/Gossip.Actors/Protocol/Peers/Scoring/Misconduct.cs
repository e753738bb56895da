namespace Gossip.Actors.Protocol;

/// <summary>
/// Kinds of misconduct: only what a peer does itself, on its own connection. Never held against a
/// peer: restarts, ends of connections, clocks, another version, network or configuration, this
/// node's full disk or queue, what an author signed and a relay passed on, and an author that forks
/// its log (that closes the log).
/// </summary>
public enum Misconduct
{
    /// <summary>Proof: the peer sent an entry in its own name, with a wrong signature.</summary>
    SignatureWrong,

    /// <summary>
    /// Proof: a malformed frame, or a message that no correct node sends at that moment.
    /// </summary>
    ProtocolAbuse,

    /// <summary>
    /// Suspicion: it offered entries, and did not serve them when asked. Its disk may be at fault.
    /// </summary>
    PromiseBroken,

    /// <summary>Suspicion: more than its rate limits allow. It may just be busy.</summary>
    Flood,
}

/// <summary>Level of trust in an identity.</summary>
public enum ReputationLevel
{
    Good,

    /// <summary>
    /// Not relied on: while other peers are there, nothing is requested from it (no pull, no round
    /// of ours) and it is not dialled. Its link stays, its messages are processed and its requests
    /// answered. So a wrong suspicion never parts two nodes that have only each other.
    /// </summary>
    Quarantined,

    /// <summary>For a time: no link with it, in either direction.</summary>
    Banned,

    /// <summary>As banned, by the operator, and until the operator lifts it.</summary>
    Blocked,
}
