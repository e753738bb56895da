using System.Collections.Immutable;
using Gossip.Actors.Trust;

namespace Gossip.Actors;

/// <summary>
/// Source of trust scores: by default the graph of attestations in <see cref="SystemTopic.Trust"/>;
/// an application can supply another with <see cref="GossipDependencies"/>. Members are called from
/// any thread, several at once.
/// </summary>
public interface ITrustSource
{
    /// <summary>
    /// Completes when a score may have changed. Take this task before you read scores, then await
    /// it: so no change is missed.
    /// </summary>
    Task NextChange { get; }

    /// <summary>Returns how far a viewpoint trusts a subject, and why.</summary>
    ValueTask<TrustScore> ScoreAsync(Did viewpoint, Did subject, CancellationToken stop);

    /// <summary>
    /// Returns the identities whose score from a viewpoint is above 0 and at least this, highest
    /// first.
    /// </summary>
    ValueTask<ImmutableArray<ScoredIdentity>> ReachingAsync(
        Did viewpoint, Score least, CancellationToken stop);
}
