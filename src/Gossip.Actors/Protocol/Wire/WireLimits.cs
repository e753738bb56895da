namespace Gossip.Actors.Protocol.Wire;

/// <summary>Limits for one message. Senders stay below, receivers refuse what is above.</summary>
internal static class WireLimits
{
    /// <summary>
    /// Ranges in a log digest or want. A sender with more sends the lowest: the others are
    /// requested, or sent, once these gaps are filled. 4,096 take about 80 KiB, far below a frame.
    /// </summary>
    public const int RangesMax = 4096;

    /// <summary>
    /// Log digests in a frame. One takes 59 bytes at least and becomes 300 of objects; a sender
    /// splits them, by their largest size, so that there are far fewer.
    /// </summary>
    public const int RowsMax = 1536;

    /// <summary>Logs that one message chokes: fewer than a frame of entries can name.</summary>
    public const int ChokesMax = 1536;

    /// <summary>
    /// Topics of a round, so also those that a node carries: each takes 75 bytes of a frame, which
    /// leaves 64 KiB of the smallest for the log digests that go with them.
    /// </summary>
    public const int TopicsMax = 13_000;

    /// <summary>Name of a method that reconciles: "rateless" is the longest.</summary>
    public const int MethodBytesMax = 32;

    /// <summary>Wants in a request: its answer is one page, and seldom reaches further.</summary>
    public const int WantsMax = 768;

    /// <summary>
    /// Headers asked for in a request, of all logs: a fork is bisected, so few are needed.
    /// </summary>
    public const int HeadersMax = 2048;

    /// <summary>Erasures under one fingerprint: one that differs is sent with its neighbors.
    /// </summary>
    internal const int ErasuresPerRange = 64;

    /// <summary>Ranges in a request for erasures, which then takes about 2 KB.</summary>
    internal const int ErasedRangesMax = 64;

    /// <summary>Erasures that each side reads to compare them in one request.</summary>
    internal const int ErasuresPerRequest = ErasuresPerRange * ErasedRangesMax;

    /// <summary>Logs in a list of those with erasures, which then takes 60 KB at most.</summary>
    internal const int ErasedLogsMax = 512;

    /// <summary>Tombstones in an answer; each has two signatures to verify.</summary>
    internal const int TombstonesMax = 256;

    /// <summary>A consumer group's status: half of the smallest frame.</summary>
    internal const int GroupStatusBytesMax = 512 * 1024;

    /// <summary>Nodes that one consumer group knows. Each takes 24 bytes of every status.</summary>
    internal const int GroupNodesMax = 1024;

    /// <summary>Peers in an answer to who is known: some 20 KB, and a few ms to verify.</summary>
    public const int PeersMax = 100;

    /// <summary>Length of a reason: a sentence for a person.</summary>
    public const int ReasonBytesMax = 1024;

    /// <summary>
    /// Malformed items that are dropped one by one; more, and the frame is refused as a whole. An
    /// honest peer passes on only what it has checked, so this many are no accident.
    /// </summary>
    public const int ItemsDroppedMax = 64;

    /// <summary>Lowest frame limit of a peer: the largest entry, with 16 KiB around it.</summary>
    public const int FrameBytesMin = 1024 * 1024;

    /// <summary>
    /// Bytes around each entry, header or proof in a frame: tags and lengths. Used to split a batch
    /// into frames.
    /// </summary>
    public const int ItemOverheadBytes = 32;

    /// <summary>
    /// Bytes around a whole message: its kind, its length, the topic, a request number.
    /// </summary>
    public const int FrameOverheadBytes = 64;
}
