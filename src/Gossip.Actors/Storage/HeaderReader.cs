using System.Collections.Immutable;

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

    /// <summary>Finds the position and arrival of the entry in one slot; null if there is none.
    /// </summary>
    public static async Task<StoredEntry?> LocateAsync(
        IEntryStore store, TopicId topic, LogId log, long seq, CancellationToken stop) =>
        await store.ReadHeadersAsync(topic, log, new(seq, seq), 1, stop).ConfigureAwait(false)
            is [{ Id: var entry }]
        && await store.LocateAsync(entry, entry, 1, stop).ConfigureAwait(false) is [var stored]
            ? stored
            : null;
}
