using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Features.Verification;

/// <summary>
/// Reads the entries of a log in the order of their slots, also past unreadable ones: the store
/// refuses a whole page for one of them.
/// </summary>
internal sealed class LogScan(StoreAccess storage, TopicId topic, LogId log)
{
    private const int EntriesMax = 1024;
    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>A page of entries, or the slot of one that cannot be read, and why.</summary>
    public readonly record struct Page(ImmutableArray<Entry> Entries, StoreDefect? Defect);

    public async IAsyncEnumerable<Page> ReadAsync([EnumeratorCancellation] CancellationToken stop)
    {
        var count = EntriesMax;
        for (var next = 1L; next <= Dot.SeqMax;)
        {
            var (entries, error) = await ReadAsync(next, count, stop).ConfigureAwait(false);
            if (error is not null && count > 1)
            {
                count /= 2; // Half the page may be readable.
                continue;
            }

            if (error is not null)
            {
                var slot = await FirstSlotAsync(next, stop).ConfigureAwait(false) ?? throw error;
                yield return new([], new(log, new(slot, slot), Explain(error)));
                next = slot + 1;
            }
            else if (entries.IsEmpty)
            {
                yield break;
            }
            else
            {
                yield return new(entries, null);
                next = Math.Max(next, entries[^1].Header.Seq) + 1;
                count = Math.Min(2 * count, EntriesMax);
            }
        }
    }

    private async Task<(ImmutableArray<Entry> Entries, GossipException? Error)> ReadAsync(
        long next, int count, CancellationToken stop)
    {
        try
        {
            return (
                await storage.AskAsync(store => store.ReadAsync(
                    topic, log, new(next, Dot.SeqMax), count, BytesMax, stop))
                    .ConfigureAwait(false),
                null);
        }
        catch (GossipException e)
            when (e.InnerException is StoreException { Fault: StoreFault.Corrupt })
        {
            return ([], e);
        }
    }

    /// <summary>
    /// Finds the first slot from here on that has an entry, readable or not, by counting; null when
    /// there is none.
    /// </summary>
    private async Task<long?> FirstSlotAsync(long next, CancellationToken stop)
    {
        var (empty, width) = (0L, 1L);
        while (!await HasEntryAsync(width).ConfigureAwait(false))
        {
            if (next + width > Dot.SeqMax)
            {
                return null;
            }

            (empty, width) = (width, 2 * width);
        }

        while (width - empty > 1)
        {
            var middle = empty + (width - empty) / 2;
            (empty, width) = await HasEntryAsync(middle).ConfigureAwait(false)
                ? (empty, middle)
                : (middle, width);
        }

        return next + width - 1;

        async Task<bool> HasEntryAsync(long slots)
        {
            var range = new SeqRange(next, Math.Min(next + slots - 1, Dot.SeqMax));
            return await storage.AskAsync(store => store.CountAsync(topic, log, range, stop))
                .ConfigureAwait(false) > 0;
        }
    }

    /// <summary>The cause alone: the store's advice is for a file that cannot be opened.</summary>
    private static string Explain(GossipException e) =>
        e.InnerException?.InnerException?.Message ?? e.Message;
}
