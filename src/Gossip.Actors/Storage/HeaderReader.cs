using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Reads headers, including the one that is left of a deleted log.</summary>
internal static class HeaderReader
{
    /// <summary>Reads the header in one slot; none if the store has none.</summary>
    public static async Task<ImmutableArray<SignedHeader>> ReadAsync(
        IEntryStore store, TopicId topic, Dot dot, CancellationToken stop)
    {
        var held = await store.ReadHeadersAsync(topic, dot.Log, new(dot.Seq, dot.Seq), 1, stop)
            .ConfigureAwait(false);
        return held.IsEmpty
            && await store.FindDeletedHeadAsync(topic, dot, stop).ConfigureAwait(false) is { } head
                ? [head]
                : held;
    }
}
