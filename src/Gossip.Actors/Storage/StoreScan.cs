using System.Runtime.CompilerServices;

namespace Gossip.Actors.Storage;

/// <summary>Reads long ranges of a log, one page at a time.</summary>
internal static class StoreScan
{
    private const int PageEntries = 1024;
    private const int PageBytes = 1024 * 1024;

    /// <summary>Returns the stored entries in a range of slots, disputed or not.</summary>
    public static async IAsyncEnumerable<Entry> ScanAsync(
        this IEntryStore store, TopicId topic, LogId log, long first, long last,
        [EnumeratorCancellation] CancellationToken stop)
    {
        while (first <= last && await store
            .ReadAsync(topic, log, new(first, last), PageEntries, PageBytes, stop)
            .ConfigureAwait(false) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                yield return entry;
            }

            first = page[^1].Header.Seq + 1;
        }
    }
}
