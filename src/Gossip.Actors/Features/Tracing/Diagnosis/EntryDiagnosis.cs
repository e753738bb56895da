using System.Collections.Immutable;

namespace Gossip.Actors.Diagnosis;

/// <summary>The way of an entry to a reader, in order.</summary>
public enum DiagnosisStage
{
    /// <summary>The entry exists, in this topic.</summary>
    Entry,

    /// <summary>Its log counts up to it.</summary>
    Log,

    /// <summary>A node that can be asked holds it.</summary>
    Holder,

    /// <summary>The node is connected.</summary>
    Connection,

    /// <summary>The node carries the topic, and may read it.</summary>
    Access,

    /// <summary>The node has requested or received it.</summary>
    Transfer,

    /// <summary>The node accepts it.</summary>
    Check,

    /// <summary>The node stores and keeps it.</summary>
    Storage,

    /// <summary>The node delivers it to its readers.</summary>
    Delivery,
}

public enum StageState
{
    Ok,
    Failed,
    Unknown,
}

public enum DiagnosisVerdict
{
    /// <summary>The node has delivered the entry, and nothing is wrong.</summary>
    Delivered,

    /// <summary>The first finding is the cause.</summary>
    CauseFound,

    /// <summary>The nodes that can be asked do not know the cause.</summary>
    Unknown,
}

/// <summary>What one node knows of an entry.</summary>
public sealed record NodeTrace(Did Node, EntryTrace Trace);

/// <summary>An entry, and what became of it at this node, which is first, and at its peers.
/// </summary>
public sealed record EntryRoute(
    TopicName Topic, EntryId? Id, Dot? Dot, ImmutableArray<NodeTrace> Nodes);

/// <summary>A reason why a node lacks an entry, and how to mend it.</summary>
/// <param name="Code">Stable name of the cause.</param>
/// <param name="Stage">Where the entry was stopped.</param>
/// <param name="Cause">One sentence.</param>
/// <param name="Evidence">What shows it.</param>
/// <param name="Who">Who can mend it.</param>
/// <param name="Command">The command that mends it; null if none does.</param>
public sealed record DiagnosisFinding(
    string Code, DiagnosisStage Stage, string Cause, string Evidence, string Who, string? Command)
{
    /// <summary>Whether the command is to be sent to the node that made the diagnosis.</summary>
    public bool IsCommandForThisNode { get; init; }
}

/// <summary>Why a node lacks an entry: the findings, in the order of the stages.</summary>
public sealed record EntryDiagnosis(
    DiagnosisVerdict Verdict,
    Did Node,
    EntryRoute Route,
    ImmutableArray<DiagnosisFinding> Findings,
    ImmutableSortedDictionary<DiagnosisStage, StageState> Stages)
{
    /// <summary>Problems that do not stop the entry, such as a peer's wrong clock.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];
}
