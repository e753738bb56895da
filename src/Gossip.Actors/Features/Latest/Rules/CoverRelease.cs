using System.Collections.Immutable;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>
/// Decides when covered entries may be deleted. They stay for a while, so that a peer which is
/// slightly behind still gets them.
/// </summary>
/// <param name="grace">How long a snapshot must have counted.</param>
/// <param name="reliedOn">The value of <see cref="ReliedOn"/> in the last run.</param>
internal sealed class CoverRelease(TimeSpan grace, IEnumerable<SnapshotPlace> reliedOn)
{
    private readonly Queue<(TimeSpan Since, VectorClock Cover, SnapshotPlace[] Places)> _waiting =
        [];

    private IReadOnlyList<LatestSnapshot>? _counting;
    private VectorClock _cover = VectorClock.Zero;

    /// <summary>The last slot of each log that may be deleted.</summary>
    public VectorClock Released { get; private set; } = VectorClock.Zero;

    /// <summary>
    /// The snapshots that may stand for missing entries. Store them before anything is deleted, so
    /// that they are found even if they are withdrawn.
    /// </summary>
    public ImmutableHashSet<SnapshotPlace> ReliedOn { get; private set; } = [.. reliedOn];

    /// <summary>Starts the wait for snapshots that have begun to count.</summary>
    public void Follow(LatestState state, TimeSpan now)
    {
        if (ReferenceEquals(state.Counting, _counting))
        {
            return;
        }

        if (state.UsesWithdrawn || _cover.Since(state.Cover).Any())
        {
            _waiting.Clear();
            Released = VectorClock.Zero;
        }

        _counting = state.Counting;
        _cover = state.Cover;
        SnapshotPlace[] places = [.. _counting.Select(snapshot => snapshot.Place)];
        ReliedOn = ReliedOn.Union(places);
        if (!state.UsesWithdrawn)
        {
            _waiting.Enqueue((now, _cover, places));
        }
    }

    public void Advance(TimeSpan now)
    {
        while (_waiting.TryPeek(out var oldest) && now - oldest.Since >= grace)
        {
            Released = oldest.Cover;
            ReliedOn = [.. _waiting.SelectMany(waiting => waiting.Places)];
            _waiting.Dequeue();
        }
    }
}
