using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Delayed;

namespace Gossip.Actors.Features.Finding;

/// <summary>
/// Finds the messages with a partition key. A job indexes each topic a page at a time, so publishes
/// do not wait for it, and a search reads only the entries that the job has not reached.
/// </summary>
internal sealed class KeyLookup(NodeFrame frame)
{
    private const int PageEntries = TopicReader.DefaultPageEntries;
    private const int PageBytes = TopicReader.DefaultPageBytes;

    /// <summary>Commits wait while one transaction adds so many keys: about 20 ms.</summary>
    private const int KeysPerWrite = 4096;

    /// <summary>Pages with few keys share a transaction.</summary>
    private const int PagesPerWrite = 16;

    /// <summary>While messages arrive, the job pauses this many times as long as it has worked.
    /// </summary>
    private const int PauseFactor = 19;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>What each topic had delivered and deleted when the job last looked at it.</summary>
    private Dictionary<TopicId, StatusView.Delivery> _seen = [];

    /// <summary>
    /// The most entries that a visit reads through the index, or without a key. A few seconds
    /// suffice for them, however many messages a key has.
    /// </summary>
    public int VisitMax { get; set; } = 10_000;

    public Job Job => new Job(
        "key-index", "The node cannot index partition keys", IndexAllAsync)
    {
        Area = ProblemArea.Topic,
        FirstDelay = Interval,
        Interval = Interval,
    };

    /// <summary>Returns the stored messages with a key, also withdrawn and undelivered ones.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<List<FoundMessages>> FindAsync(
        TopicRef topic, string key, CancellationToken stop) =>
        FindAsync(topic, key, _ => true, stop);

    /// <summary>Returns those of the messages with a key that meet a condition.</summary>
    public Task<List<FoundMessages>> FindAsync(
        TopicRef topic, string key, Func<Payload, bool> selects, CancellationToken stop)
    {
        var header = HeaderIn(topic.Name);
        return SelectAsync(
            topic.Id, key, each => each.HeaderOf(header) == key && selects(each), stop);
    }

    /// <summary>Reads a whole topic to find the messages that meet a condition.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<List<FoundMessages>> ScanAsync(
        TopicId topic, Func<Payload, bool> selects, CancellationToken stop) =>
        SelectAsync(topic, key: null, selects, stop);

    /// <summary>
    /// Visits the messages with a key, or all if that is null, without keeping them. Those without
    /// a position come first, and again if they get one meanwhile. The others come in their order.
    /// </summary>
    /// <returns>False if older entries were left out because of <see cref="VisitMax"/>.</returns>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<bool> VisitAsync(
        TopicRef topic, string? key, Action<FoundMessage> visit, CancellationToken stop) =>
        frame.Storage.AskAsync(async store =>
        {
            var (header, isComplete) = (HeaderIn(topic.Name), true);
            await foreach (var entry in
                ReadCandidatesAsync(store, topic.Id, key, () => isComplete = false, stop)
                    .ConfigureAwait(false))
            {
                if (key is null || MayHaveKeys(entry.Entry))
                {
                    FoundMessage.In(topic, entry, m => key is null || m.HeaderOf(header) == key)
                        .ForEach(visit);
                }
            }

            return isComplete;
        });

    /// <summary>Returns null if the topic is in memory or in a custom store.</summary>
    public SqlKeyIndex? IndexOf(TopicId topic) =>
        StoreFeatures.Of(RoutedStore.PartOf(frame.Storage.Store, topic)).Database?.KeyIndex;

    private static string HeaderIn(TopicName topic) =>
        CompanionTopics.SourceOfSchedules(topic) is null ? Buckets.KeyHeader : Schedule.KeyHeader;

    /// <summary>Searches the bytes, so that an entry without keys is not decoded.</summary>
    private static bool MayHaveKeys(Entry entry) =>
        !entry.Header.IsPolicy && entry.PayloadList.Span.IndexOf("partition-key"u8) >= 0;

    private static long HashOf(string key) => unchecked((long)Buckets.HashOf(key));

    private Task<List<FoundMessages>> SelectAsync(
        TopicId topic, string? key, Func<Payload, bool> selects, CancellationToken stop) =>
        frame.Storage.AskAsync(store => ReadCandidatesAsync(store, topic, key, null, stop)
            .Select(candidate => candidate.Entry)
            .Where(entry => key is null || MayHaveKeys(entry))
            .Select(entry => FoundMessages.In(entry, selects))
            .Where(found => found.Indexes.Length > 0).DistinctBy(found => found.Entry)
            .ToListAsync(stop).AsTask());

    /// <summary><see cref="VisitMax"/> applies only if the caller can be told of a cut.</summary>
    private async IAsyncEnumerable<DeliveredEntry> ReadCandidatesAsync(
        IEntryStore store, TopicId topic, string? key, Action? reportCut,
        [EnumeratorCancellation] CancellationToken stop)
    {
        // Entries without a position come first, because they may get one meanwhile.
        var delivery = frame.Facts.DeliveryOf(topic);
        foreach (var row in frame.Facts.HoldingsOf(topic)?.Table.Values ?? [])
        {
            var end = delivery?.EndOf(row.Log) ?? long.MaxValue;
            var first = Math.Min(end, (delivery?.Clock.Get(row.Log) ?? 0) + 1);
            var last = end < long.MaxValue ? Dot.SeqMax : row.Holdings.Last;
            await foreach (var entry in
                store.ScanAsync(topic, row.Log, first, last, stop).ConfigureAwait(false))
            {
                yield return new(0, entry);
            }
        }

        var (positions, through) = key is not null && IndexOf(topic) is { } index
            ? await index.FindAsync(topic, HashOf(key), stop).ConfigureAwait(false)
            : ([], 0);
        var skipped = reportCut is null ? 0 : Math.Max(0, positions.Count - VisitMax);
        if (reportCut is not null && key is null && frame.Watermarks.Of(topic) > VisitMax
            && await IOrderIndex.Of(store, topic)
                .BeforeAsync(topic, frame.Watermarks.Of(topic) + 1, VisitMax + 1, stop)
                .ConfigureAwait(false) is var recent && recent.Length > VisitMax)
        {
            (through, skipped) = (recent[^1].Position, 1);
        }

        if (skipped > 0)
        {
            reportCut?.Invoke();
        }

        foreach (var position in positions.Skip(skipped))
        {
            if (await store.ReadDeliveredAsync(topic, position - 1, 1, 1, stop)
                .ConfigureAwait(false) is [var found] && found.Position == position)
            {
                yield return found;
            }
        }

        // The end is fixed, because publishers can be faster than this.
        var newest = frame.Watermarks.Of(topic);
        while (through <= newest && await store
            .ReadDeliveredAsync(topic, through, PageEntries, PageBytes, stop)
            .ConfigureAwait(false) is [.., var reached] page)
        {
            through = reached.Position;
            foreach (var delivered in page)
            {
                yield return delivered;
            }
        }
    }

    private async Task IndexAllAsync(CancellationToken stop)
    {
        Dictionary<TopicId, StatusView.Delivery> seen = [];
        foreach (var topic in frame.Topics.All.ToList())
        {
            if (frame.Facts.DeliveryOf(topic.Id) is not { Position: > 0 } delivery
                || IndexOf(topic.Id) is not { } index)
            {
                continue;
            }

            try
            {
                if (ReferenceEquals(delivery, _seen.GetValueOrDefault(topic.Id))
                    || await TryIndexAsync(topic, index, stop).ConfigureAwait(false))
                {
                    seen[topic.Id] = delivery;
                }
            }
            catch (StoreException)
            {
                // The store reports its own faults, and a search works without the index.
            }
        }

        _seen = seen;
    }

    /// <summary>Returns false if the other topics must have their turn first.</summary>
    private async Task<bool> TryIndexAsync(
        TopicRef topic, SqlKeyIndex index, CancellationToken stop)
    {
        var (node, began) = (frame.Node, frame.Node.Now.Elapsed);
        var (since, newest) = (began, frame.Watermarks.Of(topic.Id));
        while (node.Now.Elapsed - began < 6 * Interval)
        {
            var (progress, isBehind) = await index
                .MeasureAsync(topic.Id, PageEntries, PageBytes, stop).ConfigureAwait(false);
            if (progress.IsStale)
            {
                await index.CleanAsync(progress, PauseAsync, stop).ConfigureAwait(false);
            }

            if (!isBehind || !await TryAddAsync(topic, index, progress, stop).ConfigureAwait(false))
            {
                return true;
            }

            await PauseAsync().ConfigureAwait(false);
        }

        return false;

        async Task PauseAsync()
        {
            if (frame.Watermarks.Of(topic.Id) is var now && now != newest)
            {
                var pause = (node.Now.Elapsed - since) * PauseFactor;
                await Task.Delay(pause < Interval ? pause : Interval, node.Time, stop)
                    .ConfigureAwait(false);
            }

            (since, newest) = (node.Now.Elapsed, frame.Watermarks.Of(topic.Id));
        }
    }

    private async Task<bool> TryAddAsync(
        TopicRef topic, SqlKeyIndex index, SqlKeyIndex.Progress progress, CancellationToken stop)
    {
        var (header, through) = (HeaderIn(topic.Name), progress.Position);
        SortedSet<(long Hash, long Position)> keys = [];
        for (var pages = 0; pages < PagesPerWrite && keys.Count < KeysPerWrite; pages++)
        {
            var page = await frame.Storage.Store
                .ReadDeliveredAsync(topic.Id, through, PageEntries, PageBytes, stop)
                .ConfigureAwait(false);
            foreach (var (position, entry) in page.TakeWhile(_ => keys.Count < KeysPerWrite))
            {
                through = position;
                keys.UnionWith(
                    from payload in MayHaveKeys(entry) ? entry.Payloads : []
                    let key = payload.HeaderOf(header)
                    where key is not null
                    select (HashOf(key), position));
            }

            if (page.IsEmpty)
            {
                break;
            }
        }

        if (through > progress.Position)
        {
            await index.AddAsync(progress, through, keys, stop).ConfigureAwait(false);
        }

        return through > progress.Position;
    }
}

/// <summary>Some messages of one entry.</summary>
internal sealed record FoundMessages(Dot Dot, EntryId Entry, int[] Indexes)
{
    public static FoundMessages In(Entry entry, Func<Payload, bool> selects) => new(
        entry.Dot, entry.Id,
        [
            .. from message in entry.PayloadsInPlace.Index()
               where !message.Item.IsErased && selects(message.Item)
               select message.Index,
        ]);
}
