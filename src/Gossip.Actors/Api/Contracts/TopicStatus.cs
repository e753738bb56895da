using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>
/// One topic as this node holds it. Two nodes with the same root have the same entries above their
/// floors, which retention raises. The policy is null for a public topic.
/// </summary>
public sealed record TopicStatus(
    TopicName Name,
    TopicId Id,
    Hash Root,
    StoreStatistics Statistics,
    long Position,
    VectorClock Clock,
    ImmutableArray<LogDigest> Rows,
    ImmutableArray<LagView> Lags,
    ImmutableArray<BlockedView> Blocked,
    ImmutableArray<LogClosure> Closures,
    PolicyView? Policy = null)
{
    public ImmutableArray<LostView> Lost { get; init; } = [];

    /// <summary>Whether this node's copy is fit to act on. It is up to a second old.</summary>
    public TopicCondition Condition { get; init; }

    /// <summary>The cause of the condition and its remedy; null if the topic is current.</summary>
    public string? ConditionReason { get; init; }

    /// <summary>How long and how much this node keeps of it, and why.</summary>
    public TopicLimitStatus Limits { get; init; } = new();

    /// <summary>Between which nodes it is shared.</summary>
    public TopicScope Scope { get; init; }

    /// <summary>
    /// Number of entries that this store has delivered. It is lower than <see cref="Position"/> if
    /// positions were skipped after a restore.
    /// </summary>
    public long Delivered { get; init; }
}
