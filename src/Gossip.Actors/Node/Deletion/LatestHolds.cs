using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Keeps retention from the entries of latest-value topics that no snapshot covers. The hold is a
/// named subscription, which also records that this node has opted in.
/// </summary>
internal sealed class LatestHolds
{
    public const string Name = TopicMarks.LatestHold;

    private readonly ConcurrentDictionary<TopicId, (VectorClock Cover, CompactionTerms? Terms)>
        _released = new();

    /// <summary>The name alone is not enough, because any consumer can subscribe with it.</summary>
    public static async Task<bool> ExistsAsync(
        TopicId topic, IEntryStore store, CancellationToken stop) =>
        await store.FindReaderAsync(topic, Name, stop).ConfigureAwait(false) is not null
        && await new TopicMarks(store, topic).ListAsync(TopicMarks.LatestOptions, stop)
            .ConfigureAwait(false) is not [];

    /// <summary>Lets retention delete the covered entries, as soon as the terms allow.</summary>
    public void Release(TopicId topic, VectorClock cover, CompactionTerms terms) =>
        _released[topic] = (cover, terms);

    /// <summary>Returns what has been released of a topic.</summary>
    public VectorClock CoverOf(TopicId topic) =>
        _released.TryGetValue(topic, out var released) ? released.Cover : VectorClock.Zero;

    public void Forget(TopicId topic) => _released.TryRemove(topic, out _);

    /// <summary>Marks uncovered entries, and the last entry of each log, as staying.</summary>
    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, IEntryStore store, CancellationToken stop)
    {
        if (!await ExistsAsync(measured.Topic, store, stop).ConfigureAwait(false))
        {
            return measured;
        }

        var (cover, terms) = _released.GetValueOrDefault(measured.Topic, (VectorClock.Zero, null));
        return measured with
        {
            Compaction = terms,
            Segments =
            [
                .. measured.Segments.Select(segment => segment with
                {
                    CanGo = segment.CanGo && segment.FloorAbove <= cover.Get(segment.Log) + 1,
                    IdleFloor = 0,
                }),
            ],
            Ranges = measured.Ranges?.ToImmutableDictionary(log => log.Key, log => log.Value with
            {
                FloorMost = Math.Min(log.Value.FloorMost, cover.Get(log.Key) + 1),
            }),
        };
    }
}
