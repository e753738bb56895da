using System.Collections.Immutable;
using Gossip.Actors.Diagnosis;

namespace Gossip.Actors.Features.Tracing.Diagnosis;

/// <summary>All that is known about an entry that a node should have.</summary>
/// <param name="Here">The node that looks for the cause.</param>
/// <param name="Node">The node that should have the entry.</param>
/// <param name="Route">What became of the entry here and at peers.</param>
/// <param name="Theirs">What became of it at the node.</param>
internal sealed record DiagnosisFacts(Did Here, Did Node, EntryRoute Route, EntryTrace Theirs)
{
    /// <summary>The topic that was asked about, if the entry is in another.</summary>
    public TopicName? WrongTopic { get; init; }

    /// <summary>The node in this node's list of peers.</summary>
    public PeerView? Peer { get; init; }

    /// <summary>Whether the node may read the topic, as far as its policy is known here.</summary>
    public bool MayRead { get; init; } = true;

    /// <summary>The topic's policy as held here; null for a public topic.</summary>
    public PolicyView? Policy { get; init; }

    /// <summary>Why the entry's log ended: fork, end, rotation or revocation; null if unknown.
    /// </summary>
    public string? LogEnd { get; init; }

    /// <summary>A parked topic actor of this topic at the node; null if none is known.</summary>
    public string? ParkedActor { get; init; }

    /// <summary>The text by which another node joins the topic; null if unknown.</summary>
    public string? TopicReference { get; init; }

    /// <summary>Between which nodes this node shares the topic.</summary>
    public TopicScope Scope { get; init; }

    /// <summary>What went wrong lately on connections with any peer.</summary>
    public ImmutableArray<PeerProblem> Problems { get; init; } = [];

    /// <summary>The peers that this node has banned or blocked.</summary>
    public ImmutableArray<PeerView> Barred { get; init; } = [];

    /// <summary>Whether this node lacks the entry, and no peer has answered about it.</summary>
    public bool IsIsolated => Here.Equals(Node) && !IsHeldSomewhere
        && !Route.Nodes.Any(n => n.Trace.IsReport && !n.Node.Equals(Here));

    /// <summary>The problems that keep the entry from the node.</summary>
    public IEnumerable<PeerProblem> Obstacles => Problems.Where(problem =>
        IsIsolated
        || (problem.Peer.Equals(Node) && (problem.Kind == PeerProblemKind.Stalled
            || (problem.IsRefusal && IsThere(EntryState.NotConnected))
            || (problem.IsAboutSecret && Scope == TopicScope.Cluster
                && IsThere(EntryState.OutOfScope)))));

    public string Topic => Route.Topic.Value;

    /// <summary>The entry as commands accept it.</summary>
    public string Entry => Route.Id?.ToString() ?? Route.Dot?.Name ?? "";

    /// <summary>Nodes that said what became of the entry, the one in question included.</summary>
    public ImmutableArray<EntryTrace> Reports =>
        [.. Route.Nodes.Select(n => n.Trace).Append(Theirs).Where(t => t.IsReport)];

    public bool IsHeldSomewhere => Reports.Any(t => t.IsHeld);

    /// <summary>Whether a node has heard of the entry: its log is known up to there, or was.
    /// </summary>
    public bool IsHeardOf => Route.Dot is { } dot && Reports.Any(t =>
        t.Offered >= dot.Seq || t.Log?.Holdings.Last > 0 || t.Refusal is not null);

    /// <summary>Whether the node says that the entry is in this state.</summary>
    public bool IsThere(params EntryState[] states) => states.Contains(Theirs.State);
}
