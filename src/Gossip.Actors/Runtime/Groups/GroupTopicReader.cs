using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Translates between frontiers, which are the same on every node, and this node's order of
/// delivery.
/// </summary>
internal sealed class GroupTopicReader(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts)
{
    /// <summary>A small part of what a bucket reads ahead.</summary>
    private const int PageBytes = 256 * 1024;

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<GroupPage> ReadAsync(TopicId topic, long after, CancellationToken stop)
    {
        var removals = watermarks.RemovalsOf(topic);
        var page = await new TopicReader(storage, watermarks, topic) { PageBytes = PageBytes }
            .ReadPageAsync(after, watermarks.DisturbancesOf(topic), stop).ConfigureAwait(false);
        var headers = new RepeatedHeaders();
        var keys = page.Entries.Select(delivered => delivered.Entry.Header.Log).Distinct()
            .ToDictionary(log => log, LogKey.Of);
        return new(
            after,
            page.Through,
            [
                .. page.Entries.Select(delivered => new GroupEntry(
                    delivered.Position, keys[delivered.Entry.Header.Log], delivered.Entry, headers)
                {
                    IsLate = delivered.IsLate,
                    Removals = removals,
                }),
            ]);
    }

    /// <summary>
    /// Whether an entry was erased or withdrawn since it was read, which may be long ago. The store
    /// is asked only if something in the topic was.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async ValueTask<bool> IsRemovedAsync(
        TopicId topic, GroupEntry entry, CancellationToken stop)
    {
        var removals = watermarks.RemovalsOf(topic);
        if (entry.Removals != removals
            && await new TopicReader(storage, watermarks, topic).FindAsync(entry.Position, stop)
                .ConfigureAwait(false) is null or { IsErased: true })
        {
            return true;
        }

        entry.Removals = removals;
        return false;
    }

    /// <summary>Waits for an entry after a position, and returns the newest position.</summary>
    public async Task<long> WatchAsync(TopicId topic, long after, CancellationToken stop)
    {
        await watermarks.WaitBeyondAsync(topic, after, stop).ConfigureAwait(false);
        return watermarks.Of(topic);
    }

    /// <summary>
    /// Returns a position up to which the frontier covers every entry for the buckets. It takes a
    /// few reads for each log, however long the logs are.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<long> LocateAsync(
        TopicId topic, ulong buckets, MessageFrontier seen, CancellationToken stop) =>
        storage.AskAsync(async store =>
        {
            // Taken first: whatever is delivered during the search lies after it.
            var (after, clock) = (watermarks.Of(topic), ClockOf(topic));
            var logs = clock.Components.Keys.ToDictionary(LogKey.Of);
            var all = MessageFrontier.Of(
                FrontierOf(clock).Ranges.Select(range => range with { Buckets = buckets }));
            foreach (var unseen in all.Except(seen).Logs)
            {
                var log = logs[unseen.Log];
                var slots = IntervalSet.Of(unseen.Ranges.Select(range => range.Entries));
                after = Math.Min(
                    after, await LocateAsync(store, topic, log, slots, stop).ConfigureAwait(false));
            }

            return after;
        });

    /// <summary>Returns every slot that this node has delivered or passed over.</summary>
    public MessageFrontier Delivered(TopicId topic) => FrontierOf(ClockOf(topic));

    /// <summary>Returns the delivered entries that this node still holds.</summary>
    public MessageFrontier Readable(TopicId topic) => Delivered(topic)
        .Except(MissingMessages.FrontierOf(facts.DeliveryOf(topic)?.Missing ?? []));

    /// <summary>Reads the topic to find the messages before a place in its order.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> BeforeAsync(
        TopicId topic, MessageOffset offset, CancellationToken stop)
    {
        var before = MessageFrontier.Empty;
        for (var after = 0L; after <= offset.Position;)
        {
            var page = await ReadAsync(topic, after, stop).ConfigureAwait(false);
            before = before.Union(MessageFrontier.Of(page.Entries.Select(entry => new MessageRange(
                entry.Log,
                entry.SlotOf(0),
                entry.Position <= offset.Position
                    ? entry.SlotOf(0).Next(1)
                    : entry.SlotOf(offset.FirstIndexAt(entry.Position))))));
            after = page.Entries.IsEmpty ? long.MaxValue : page.Through;
        }

        return before;
    }

    /// <summary>
    /// A log is delivered in the order of its slots, so its first unseen entry comes before all
    /// others. Only a late entry does not, and then the topic is read from its beginning.
    /// </summary>
    private static async Task<long> LocateAsync(
        IEntryStore store, TopicId topic, LogId log, IntervalSet unseen, CancellationToken stop)
    {
        foreach (var slots in unseen)
        {
            if (await store.ReadHeadersAsync(topic, log, slots, 1, stop).ConfigureAwait(false)
                is not [{ Id: var id }])
            {
                continue;
            }

            return await store.LocateAsync(id, id, 1, stop).ConfigureAwait(false)
                    is [{ Position: > 0 and var position }]
                && await store.ReadDeliveredAsync(topic, position - 1, 1, 1, stop)
                    .ConfigureAwait(false) is [{ IsLate: false } first]
                && first.Position == position
                ? position - 1
                : 0;
        }

        return long.MaxValue;
    }

    private static MessageFrontier FrontierOf(VectorClock clock) => MessageFrontier.Of(
        from log in clock.Components
        where log.Value > 0
        select MessageRange.Of(LogKey.Of(log.Key), new SeqRange(1, log.Value)));

    private VectorClock ClockOf(TopicId topic) =>
        facts.DeliveryOf(topic)?.Clock ?? VectorClock.Zero;
}
