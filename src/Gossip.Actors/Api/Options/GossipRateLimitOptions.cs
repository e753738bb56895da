namespace Gossip.Actors;

/// <summary>
/// Limits per second on the work that a peer can cause. A peer is an identity: its links share the
/// limits. Answers to this node's own pulls count only as bytes and frames. Entries that are
/// dropped arrive again when a round asks for them.
/// </summary>
public sealed record GossipRateLimitOptions
{
    /// <summary>
    /// Time whose allowance may be used at once after a silence. Covers a commit that waits for a
    /// disk, and a peer that returns with a backlog.
    /// </summary>
    public TimeSpan Burst { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Frames read from one peer; more wait in its socket. A peer sends one frame a commit, and a
    /// disk makes 3,200 commits a second.
    /// </summary>
    public int PeerFrames { get; init; } = 10_000;

    /// <summary>
    /// Bytes read from one peer, counted after decompression; more wait in its socket. A gigabit
    /// line is never slowed, and a faster one cannot keep a core busy with decoding.
    /// </summary>
    public int PeerBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// Entries that one peer pushes. An author makes one a commit, at most 3,200 a second, however
    /// many payloads share it; a peer that relays pushes several authors'.
    /// </summary>
    public int PeerEntries { get; init; } = 20_000;

    /// <summary>
    /// Signatures checked for what one peer pushes: one for an entry, two for the proof of a fork.
    /// Three times what an author can produce, and two thirds of a core.
    /// </summary>
    public int PeerVerifications { get; init; } = 10_000;

    /// <summary>
    /// Signatures checked for what all peers push: what two cores can check. More peers do not
    /// make this node do more.
    /// </summary>
    public int Verifications { get; init; } = 30_000;

    /// <summary>
    /// Log digests that one peer sends: 2,000 constantly growing logs, sent every 20 ms.
    /// </summary>
    public int PeerRows { get; init; } = 100_000;

    /// <summary>
    /// Pulls, and questions about entries, that one peer sends; at once it may send one more for
    /// each topic. A pull is answered by up to a page, and a topic sends up to four at a time.
    /// </summary>
    public int PeerPulls { get; init; } = 1000;

    /// <summary>
    /// Topics that one peer begins to share; at once it may share all of them, and more must wait.
    /// Each join and leave makes three state machines work.
    /// </summary>
    public int PeerSubscriptions { get; init; } = 256;

    /// <summary>
    /// Questions of one peer for whom this node knows, each answered with 100 addresses at most; at
    /// once it may ask 64 more, for all that a node knows.
    /// </summary>
    public int PeerExchanges { get; init; } = 2;
}
