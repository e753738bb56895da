namespace Gossip.Actors.Protocol;

/// <summary>What became of an entry at one node.</summary>
public enum EntryState
{
    /// <summary>Asked by its id, which the node does not hold.</summary>
    Unknown,

    /// <summary>Not held.</summary>
    Missing,

    /// <summary>Stored, and delivered to readers.</summary>
    Delivered,

    /// <summary>Stored; delivery waits for another entry.</summary>
    Waiting,

    /// <summary>It lies after the end of its log: it does not count.</summary>
    PastEnd,

    /// <summary>The topic's policy, as held there, does not admit its log.</summary>
    NotAdmitted,

    /// <summary>Deleted, or below the first slot that the node keeps.</summary>
    Forgotten,

    /// <summary>No connected peer could serve it: delivery went on without it.</summary>
    Lost,

    /// <summary>No report: the topic does not work there, see <see cref="EntryTrace.Fault"/>.
    /// </summary>
    Failed,

    /// <summary>No report: no connection to the node.</summary>
    NotConnected,

    /// <summary>No report: the two nodes do not share the topic.</summary>
    NotShared,

    /// <summary>No report: the node is a basic peer, which answers no such question.</summary>
    NotSupported,

    /// <summary>No report: the node did not answer in time.</summary>
    NotAnswered,

    /// <summary>No report: the node lies outside the topic's scope.</summary>
    OutOfScope,
}

/// <summary>How an entry came to a node.</summary>
public enum EntryArrival
{
    /// <summary>It is not remembered any more.</summary>
    Unknown,

    Published,

    /// <summary>A peer sent it at once.</summary>
    Pushed,

    /// <summary>Requested, after a peer had announced it.</summary>
    Pulled,

    /// <summary>Requested, after an anti-entropy round had found it missing.</summary>
    Repaired,
}

/// <summary>
/// Report of one node on one entry. Times are Unix milliseconds by its clock; 0: unknown.
/// </summary>
public sealed record EntryTrace(EntryState State)
{
    public EntryId? Id { get; init; }

    public Dot? Dot { get; init; }

    /// <summary>Position in the node's order of delivery; 0 while it has none.</summary>
    public long Position { get; init; }

    public long ArrivedAt { get; init; }

    public EntryArrival Arrival { get; init; }

    /// <summary>The peer that sent it.</summary>
    public Did? From { get; init; }

    /// <summary>The entry that its delivery waits for.</summary>
    public Dot? WaitsFor { get; init; }

    /// <summary>What the node holds of the entry's log; null if nothing.</summary>
    public LogDigest? Log { get; init; }

    /// <summary>The highest slot of the log that peers offer; 0 if they offer none.</summary>
    public long Offered { get; init; }

    /// <summary>The peer from which the node has requested the entry.</summary>
    public Did? RequestedFrom { get; init; }

    /// <summary>The last time that the node refused the entry.</summary>
    public EntryRefusal? Refusal { get; init; }

    /// <summary>Error code for which the topic does not work at the node.</summary>
    public string? Fault { get; init; }

    /// <summary>Whether the entry is stored there, and counts.</summary>
    public bool IsHeld => State is EntryState.Delivered or EntryState.Waiting;

    /// <summary>Whether the node itself told this.</summary>
    public bool IsReport => State < EntryState.Failed;
}

/// <summary>An entry that was refused: why, who had sent it, and when.</summary>
/// <param name="Code">Name of a <see cref="RefusalCode"/>, as counters spell it.</param>
/// <param name="From">The sender; null if it is not known any more.</param>
/// <param name="At">Unix milliseconds.</param>
public sealed record EntryRefusal(string Code, Did? From, long At);
