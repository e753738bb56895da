using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Upkeep;

/// <summary>The keys of the clients topic that hold <see cref="SharedGap"/>s.</summary>
internal sealed class SharedGapStore(
    ListenerContext context, MessageStore messages, ILatestValues<ReadOnlyMemory<byte>> values)
{
    /// <summary>The number of keys that one listener uses for one group.</summary>
    private const int KeysMax = 4;

    public static (long, int) OrderOf(ResolvedStart start) =>
        (start.Position.Position, start.Position.Index);

    public async Task<List<Entry>> ListAsync(string prefix, CancellationToken stop) =>
    [
        .. from value in await values.ListAsync(prefix, cancellationToken: stop)
               .ConfigureAwait(false)
           let gap = SharedGap.TryDecode(value.Value)
           where gap is not null
           select new Entry(value.Key, value.Version, gap),
    ];

    /// <summary>Stores a gap. If all keys are in use, the two oldest gaps become one.</summary>
    public async Task AddAsync(SharedGap gap, CancellationToken stop)
    {
        var prefix = $"{SharedGap.KeyPrefix}{SharedGroup.Of(gap.Filter).Hash}/{context.Id:x16}/";
        var own = await ListAsync(prefix, stop).ConfigureAwait(false);
        var key = Enumerable.Range(0, KeysMax).Select(number => $"{prefix}{number}")
            .Except(own.Select(entry => entry.Key)).FirstOrDefault()
            ?? await MergeOldestAsync(own, stop).ConfigureAwait(false);
        await WriteAsync(WriteOf(key, gap), stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces a gap, or deletes it. The version makes this write lose if the gap's listener has
    /// used the key for other messages in the meantime.
    /// </summary>
    public Task ReplaceAsync(Entry entry, SharedGap? gap, CancellationToken stop)
    {
        var write = gap is null ? LatestWrite.Delete(entry.Key) : WriteOf(entry.Key, gap);
        return WriteAsync(write with { Version = entry.Version + 1 }, stop);
    }

    /// <summary>A cursor that this node cannot use counts as the beginning.</summary>
    public async Task<ResolvedStart> ResolveAsync(string cursor, CancellationToken stop)
    {
        try
        {
            return await messages.ResolveAsync(StartAt.After(cursor), stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (MessageStore.IsUnusableCursor(e))
        {
            return await messages.ResolveAsync(StartAt.Beginning, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the key that has become free.</summary>
    private Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        LatestWrite write, CancellationToken stop) =>
        values.WriteAsync([write], PacedPublishes.Options, stop);

    private async Task<string> MergeOldestAsync(List<Entry> entries, CancellationToken stop)
    {
        var ranges = new List<(Entry Entry, ResolvedStart From, ResolvedStart To)>();
        foreach (var entry in entries)
        {
            ranges.Add((
                entry, await ResolveAsync(entry.Gap.From, stop).ConfigureAwait(false),
                await ResolveAsync(entry.Gap.To, stop).ConfigureAwait(false)));
        }

        ranges = [.. ranges.OrderBy(range => OrderOf(range.To))];
        var (first, second) = (ranges[0], ranges[1]);
        var from = SharedReading.Intersect(first.From, second.From);
        var to = SharedReading.Union(first.To, second.To);
        var merged = new SharedGap(
            await from.GetCursorAsync(stop).ConfigureAwait(false),
            await to.GetCursorAsync(stop).ConfigureAwait(false),
            first.Entry.Gap.Filter);
        await WriteAsync(WriteOf(first.Entry.Key, merged), stop).ConfigureAwait(false);
        return second.Entry.Key;
    }

    /// <summary>A gap is of no use after retention has deleted its messages.</summary>
    private LatestWrite WriteOf(string key, SharedGap gap) => LatestWrite.Put(
        key, OutgoingMessage.Of(gap.Encode().ToArray()) with { TimeToLive = context.Options.Keep });

    /// <summary>A gap as it is stored.</summary>
    internal sealed record Entry(string Key, long Version, SharedGap Gap);
}
