using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Reads a topic in this node's order of delivery. Subscriptions, topic actors, entities and the
/// trust graph all read through this class. It keeps no position.
/// </summary>
internal sealed class TopicReader(
    StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic)
{
    /// <summary>The most entries of a page.</summary>
    public int PageEntries { get; init; } = 1024;

    /// <summary>The most bytes of a page; its first entry may be larger.</summary>
    public int PageBytes { get; init; } = 1024 * 1024;

    /// <summary>Reads up to so many entries after a position, without waiting for more.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        long after, int entriesMax, CancellationToken stop) => storage.AskAsync(
        store => store.ReadDeliveredAsync(topic, after, entriesMax, PageBytes, stop));

    /// <summary>Returns the entry at a position; null if it was withdrawn or deleted.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<Entry?> FindAsync(long position, CancellationToken stop) =>
        position > 0 && await ReadAsync(position - 1, 1, stop).ConfigureAwait(false) is [var next]
            && next.Position == position
            ? next.Entry
            : null;

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<DeliveryHistory> HistoryAsync(CancellationToken stop) =>
        storage.AskAsync(store => store.HistoryAsync(topic, stop));

    /// <summary>Reads the next page for a reader that follows the topic.</summary>
    /// <param name="after">The last position that the reader has got.</param>
    /// <param name="disturbances">
    /// The value of the previous page. If it has changed or is null, the history is read too.
    /// </param>
    /// <param name="stop">Cancels the read.</param>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<TopicPage> ReadPageAsync(
        long after, long? disturbances, CancellationToken stop)
    {
        // Taken before the store is read, so that a change during the read wakes the reader.
        var changed = watermarks.NextMove(topic);
        var (newest, current) = (watermarks.Of(topic), watermarks.DisturbancesOf(topic));
        var history = current == disturbances
            ? null
            : await HistoryAsync(stop).ConfigureAwait(false);
        var entries = await ReadAsync(after, PageEntries, stop).ConfigureAwait(false);

        // Positions of entries that a closed log lost stay empty: new entries have later ones.
        var through = entries.IsEmpty ? Math.Max(after, newest) : entries[^1].Position;
        return new(entries, through, changed, current, history);
    }

    /// <summary>Returns all entries after a position, and then new ones as they arrive.</summary>
    /// <param name="name">The name of the topic, for errors.</param>
    /// <param name="after">The position after which reading starts.</param>
    /// <param name="stop">Ends the sequence.</param>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public async IAsyncEnumerable<DeliveredEntry> FollowAsync(
        TopicName name, long after, [EnumeratorCancellation] CancellationToken stop)
    {
        await CheckAsync(name, after, stop).ConfigureAwait(false);
        for (var through = after; ;)
        {
            await watermarks.WaitBeyondAsync(topic, through, stop).ConfigureAwait(false);

            // A database can also lose recent writes while the node runs.
            await CheckAsync(name, after, stop).ConfigureAwait(false);
            var page = await ReadPageAsync(after, watermarks.DisturbancesOf(topic), stop)
                .ConfigureAwait(false);
            foreach (var entry in page.Entries)
            {
                yield return entry;
                after = entry.Position;
            }

            through = page.Through;
        }
    }

    /// <summary>
    /// Refuses a position that this store has not reached, or has lost in a restore. Reading on
    /// from there would skip entries.
    /// </summary>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public async Task CheckAsync(TopicName name, long position, CancellationToken stop)
    {
        if (watermarks.LastBeforeLoss(topic, position) is { } valid)
        {
            throw new GossipException(
                "position-ahead",
                $"Position {position} in '{name}' is not valid: this node's store was restored or "
                + $"lost recent writes. Resume after position {valid}, or after 0 if the store was "
                + "restored more than once since you last read. Entries may be delivered again.");
        }

        var newest = watermarks.Of(topic);
        if (position < 0 || (position > newest && await storage
            .AskAsync(store => store.CountAfterAsync(topic, position, stop))
            .ConfigureAwait(false) < 0))
        {
            throw new GossipException(
                "position-ahead", $"A position in '{name}' is 0 to {newest}, not {position}.");
        }
    }
}
