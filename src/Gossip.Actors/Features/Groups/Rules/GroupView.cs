using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>A consumer group as this node knows it.</summary>
/// <param name="Id">The group.</param>
/// <param name="State">What is stored.</param>
/// <param name="Workers">The last status of each live worker, including this node's.</param>
/// <param name="Problems">What an operator should know about this node's worker.</param>
internal sealed record GroupView(
    GroupId Id, GroupState State, ImmutableArray<GroupStatus> Workers, GroupProblems Problems)
{
    /// <summary>The stalls that this node's worker has found.</summary>
    public ImmutableArray<GroupStall> Stalls { get; init; } = [];

    /// <summary>Null unless this node's worker is held back.</summary>
    public WorkerHold? Hold { get; init; }

    /// <summary>
    /// Whether all changes of the state since the last view have come from other seats of the
    /// database, which store them there.
    /// </summary>
    public bool IsFromOtherSeats { get; init; }
}

[Flags]
internal enum GroupProblems
{
    None = 0,

    /// <summary>Peers replicate the topic, but none of them takes part in the group.</summary>
    Isolated = 1,

    /// <summary>Another worker divides the buckets by other rules.</summary>
    RulesDiffer = 2,

    /// <summary>The worker's buckets have unhandled messages that this node cannot read.</summary>
    MessagesMissing = 4,

    /// <summary>The progress is too large for a status, so other nodes learn only a part.</summary>
    ProgressTruncated = 8,

    /// <summary>Another worker handles other types of messages, or did so until lately.</summary>
    TypesDiffer = 16,

    /// <summary>Messages that may have ended a process run one at a time.</summary>
    SuspectsRunAlone = 32,
}
