using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Node.Topics;

/// <summary>
/// Reads a topic in this node's order of delivery. Subscriptions, topic actors, entities and the
/// trust graph all read through this class. It keeps no position.
/// </summary>
internal sealed class TopicReader(
    StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic)
{
    public const int DefaultPageBytes = 1024 * 1024;
    public const int DefaultPageEntries = 1024;

    /// <summary>The most entries of a page.</summary>
    public int PageEntries { get; init; } = DefaultPageEntries;

    /// <summary>The most bytes of a page; its first entry may be larger.</summary>
    public int PageBytes
    {
        get => (int)Math.Min(field, Watch?.PageBytesMax ?? field);
        init;
    } = DefaultPageBytes;

    /// <summary>Makes the pages smaller while the node has many readers.</summary>
    public ReaderWatch? Watch { get; init; }

    /// <summary>The last position that can be read.</summary>
    public long Newest => watermarks.Of(topic);

    /// <inheritdoc cref="DeliveryWatermarks.WaitBeyondAsync"/>
    public Task WaitBeyondAsync(long position, CancellationToken stop) =>
        watermarks.WaitBeyondAsync(topic, position, stop);

    /// <summary>Reads up to so many entries after a position, without waiting for more.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        long after, int entriesMax, CancellationToken stop) => storage.AskAsync(
        store => store.ReadDeliveredAsync(topic, after, entriesMax, PageBytes, stop));

    /// <summary>
    /// Reads up to so many entries before a position, the oldest first. If they are too large for a
    /// page, the oldest are left out, so that a reader who pages back skips none.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<ImmutableArray<DeliveredEntry>> ReadBeforeAsync(
        long before, int entriesMax, CancellationToken stop)
    {
        before = Math.Min(before, Newest + 1);
        var outlines = (await OutlineBeforeAsync(before, entriesMax, stop).ConfigureAwait(false))
            .Page(entry => entry.Size, entriesMax, PageBytes).ToList();
        if (outlines is not [.., var oldest])
        {
            return [];
        }

        var page = await storage.AskAsync(store => store.ReadDeliveredAsync(
            topic, oldest.Position - 1, outlines.Count, int.MaxValue, stop)).ConfigureAwait(false);
        return page.RemoveAll(entry => entry.Position >= before);
    }

    /// <inheritdoc cref="IOrderIndex.BeforeAsync"/>
    public Task<ImmutableArray<EntryOutline>> OutlineBeforeAsync(
        long position, int max, CancellationToken stop) =>
        storage.AskAsync(
            store => IOrderIndex.Of(store, topic).BeforeAsync(topic, position, max, stop));

    /// <summary>
    /// Counts the messages in the entry of a message. One that was erased, withdrawn or deleted has
    /// none left to deliver.
    /// </summary>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public async Task<int> CountMessagesAsync(
        TopicName name, MessagePosition message, CancellationToken stop)
    {
        var (position, index) = message;
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        await CheckAsync(name, position - 1, stop).ConfigureAwait(false);
        var count = (await FindAsync(position, stop).ConfigureAwait(false))?.PayloadCount ?? 0;
        return count == 0 || index < count ? count : throw new GossipException(
            "position-ahead",
            $"The entry at position {position} has the messages 0 to {count - 1}, not {index}.");
    }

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
    /// <param name="progress">Is advanced when the caller asks for the next entry.</param>
    /// <param name="stop">Ends the sequence.</param>
    /// <exception cref="GossipException">position-ahead, store-…, stopped.</exception>
    public async IAsyncEnumerable<DeliveredEntry> FollowAsync(
        TopicName name, long after, ReaderProgress progress,
        [EnumeratorCancellation] CancellationToken stop)
    {
        await CheckAsync(name, after, stop).ConfigureAwait(false);
        for (var through = after; ;)
        {
            progress.AdvanceTo(through);
            await watermarks.WaitBeyondAsync(topic, through, stop).ConfigureAwait(false);

            // A database can also lose recent writes while the node runs.
            await CheckAsync(name, after, stop).ConfigureAwait(false);
            var page = await ReadPageAsync(after, watermarks.DisturbancesOf(topic), stop)
                .ConfigureAwait(false);
            foreach (var entry in page.Entries)
            {
                progress.AdvanceTo(entry.Position - 1);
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
            var cause = name.IsInMemory
                ? "the positions of a memory topic start over when the node restarts, and when "
                    + "the topic is joined again. Resume with a cursor, which stays valid, or "
                    + "read from the beginning."
                : "this node's store was restored or lost recent writes, or the topic was left and "
                    + $"joined again. Resume after position {valid}, or after 0 if that happened "
                    + "more than once since you last read. Entries may be delivered again.";
            throw new GossipException(
                "position-ahead", $"Position {position} in '{name}' is not valid: {cause}");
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
