namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Translates between frontiers, which are the same on every node, and this node's order of
/// delivery. Each translation takes a few reads for each log, however long the logs are.
/// </summary>
internal sealed class TopicFrontiers(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts, TopicId topic,
    NodeClock time, Did self)
{
    /// <summary>With more late entries in a log, a scan of the topic is cheaper.</summary>
    private const int LateEntriesMax = 1024;

    public int LogCount => ClockOf(Delivery).Components.Count;

    public TopicLogs Logs { get; } = facts.LogsOf(topic);

    public LogBranches Branches { get; } = new(storage, watermarks, facts, topic, time, self);

    /// <summary>Every slot that this node has delivered or passed over.</summary>
    public MessageFrontier Delivered => FrontierOf(ClockOf(Delivery));

    /// <summary>The slots that this node has deleted, or could not get from any peer.</summary>
    public MessageFrontier Missing => Logs.MissingIn(Delivery).All;

    /// <summary>The beginning of each log that this node has deleted.</summary>
    public MessageFrontier Deleted => Logs.MissingIn(Delivery).Deleted;

    /// <summary>The slots that no peer had left, in the logs that this node has begun.</summary>
    public MessageFrontier Gaps
    {
        get
        {
            var delivery = Delivery;
            var (missing, deleted) = Logs.MissingIn(delivery);
            var delivered = FrontierOf(ClockOf(delivery));
            return delivery?.MemoryPeriod is null
                ? missing.InLogsOf(delivered).Except(deleted.Intersect(delivered))
                : MessageFrontier.Empty;
        }
    }

    /// <inheritdoc cref="StatusView.Delivery.MemoryPeriod"/>
    public TimeSpan? MemoryPeriod => Delivery?.MemoryPeriod;

    /// <summary>A short name of this node, which outlasts the store of a memory topic.</summary>
    public ulong Node => self.Tag;

    private StatusView.Delivery? Delivery => facts.DeliveryOf(topic);

    /// <summary>Lists the logs of which this node has delivered entries.</summary>
    public Dictionary<LogKey, LogId> ListLogs() =>
        ClockOf(Delivery).Components.Keys.ToDictionary(Logs.KeyOf);

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<HeadList> ReadHeadsAsync(CancellationToken stop) =>
        storage.AskAsync(store => Logs.ReadHeadsAsync(store, Delivery, stop));

    /// <summary>Names the logs of a set that a memory topic has long been without.</summary>
    public MessageFrontier FindForgotten(MessageFrontier logs, TimeSpan now) =>
        MemoryPeriod is { } period
            ? Logs.Absent.FindOld(logs.WithoutLogsOf(Delivered).WithoutLogsOf(Missing), period, now)
            : MessageFrontier.Empty;

    /// <summary>Recognizes the old logs of a cursor among the logs of this node.</summary>
    /// <exception cref="GossipException">cursor-invalid, store-…, stopped.</exception>
    public async Task<FoldedLogs.Unfolded> UnfoldAsync(FoldedLogs old, CancellationToken stop)
    {
        var present = await ReadHeadsAsync(stop).ConfigureAwait(false);
        var found = CursorFormat.Unfold(old, present.Heads);
        if (found.Unproven == 0)
        {
            return found;
        }

        // More logs may have grown since than the cursor's sketch can make up for.
        var earlier = await storage
            .AskAsync(store => Logs.RewindAsync(store, present, old.Time, stop))
            .ConfigureAwait(false);
        return CursorFormat.Unfold(old, present.Heads, earlier);
    }

    /// <summary>Returns a position up to which the frontier covers every entry.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<long> LocateAsync(MessageFrontier seen, ulong buckets, CancellationToken stop) =>
        storage.AskAsync(async store =>
        {
            // Taken first: whatever is delivered during the search lies after it.
            var (after, clock) = (watermarks.Of(topic), ClockOf(Delivery));
            var logs = clock.Components.Keys.ToDictionary(Logs.KeyOf);
            var rest = MessageFrontier.Of(FrontierOf(clock).Except(seen).Ranges
                .Select(range => range with { Buckets = range.Buckets & buckets }));
            foreach (var unseen in rest.Logs)
            {
                var slots = IntervalSet.Of(unseen.Ranges.Select(range => range.Entries));
                after = Math.Min(
                    after,
                    await LocateAsync(store, logs[unseen.Log], slots, stop).ConfigureAwait(false));
            }

            return after;
        });

    /// <inheritdoc cref="DeliveryOrder.BeforeAsync"/>
    public Task<MessageFrontier> BeforeAsync(MessageOffset offset, CancellationToken stop) =>
        new DeliveryOrder(storage, watermarks, facts, topic).BeforeAsync(offset, stop);

    /// <summary>
    /// Returns the messages before a place that this node still holds. A deleted or lost entry has
    /// no position, so nothing proves that a reader at that place has seen it.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> HeldBeforeAsync(MessageOffset offset, CancellationToken stop)
    {
        // Entries can arrive late or be deleted during the search, so both ends of it count.
        var missing = Missing;
        var before = await BeforeAsync(offset, stop).ConfigureAwait(false);
        var deleted = await DeletedBeyondAsync(MessageFrontier.Empty, stop).ConfigureAwait(false);
        return before.Except(missing).Except(deleted);
    }

    /// <summary>
    /// Returns what each log has before its first entry of a time or later. The times of deleted
    /// entries are unknown, so they count only if an earlier entry of their log is still here.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> BeforeAsync(DateTimeOffset time, CancellationToken stop)
    {
        var past = Logs.PastOf(Delivery);
        var first = await storage.AskAsync(store => IOrderIndex.Of(store, topic)
            .FirstSinceAsync(topic, time.ToUnixTimeMilliseconds(), stop)).ConfigureAwait(false);
        var earlier = past.Except(MessageFrontier.Of(first.Select(
            dot => MessageRange.Of(LogKey.Of(dot.Log), new SeqRange(dot.Seq, Dot.SeqMax)))));
        return earlier.InLogsOf(earlier.Except(Missing));
    }

    /// <summary>
    /// Returns the entries that a reader would get next from each log, if this node or its peers
    /// had not deleted them. It asks the store, because the facts follow a deletion with a delay.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<MessageFrontier> DeletedBeyondAsync(MessageFrontier seen, CancellationToken stop) =>
        storage.AskAsync(async store =>
        {
            var clock = ClockOf(Delivery);
            var logs = clock.Components.Keys.ToDictionary(Logs.KeyOf);
            var deleted = new List<MessageRange>();
            foreach (var next in FrontierOf(clock).Beyond(seen).Ranges)
            {
                var oldest = await store
                    .ReadHeadersAsync(topic, logs[next.Log], new(1, next.Entries.Last), 1, stop)
                    .ConfigureAwait(false);
                deleted.Add(
                    oldest.IsEmpty ? next : next with { To = new(oldest[0].Header.Seq, 0) });
            }

            return MessageFrontier.Of(deleted).Union(Gaps.Beyond(seen));
        });

    private MessageFrontier FrontierOf(VectorClock clock) => Logs.FrontierOf(clock);

    private static VectorClock ClockOf(StatusView.Delivery? delivery) =>
        delivery?.Clock ?? VectorClock.Zero;

    /// <summary>
    /// A log is delivered in the order of its slots, so its first unseen entry comes before all
    /// others. Only a late entry does not, and then the search continues with the next one.
    /// </summary>
    private async Task<long> LocateAsync(
        IEntryStore store, LogId log, IntervalSet unseen, CancellationToken stop)
    {
        var (after, late) = (long.MaxValue, 0);
        foreach (var slots in unseen)
        {
            for (var seq = slots.First; seq <= slots.Last
                && await store.ReadHeadersAsync(topic, log, new(seq, slots.Last), 1, stop)
                    .ConfigureAwait(false) is [{ Id: var id } header]; seq = header.Header.Seq + 1)
            {
                if (late++ == LateEntriesMax
                    || await store.LocateAsync(id, id, 1, stop).ConfigureAwait(false)
                        is not [{ Position: > 0 and var position }]
                    || await store.ReadDeliveredAsync(topic, position - 1, 1, 1, stop)
                        .ConfigureAwait(false) is not [var first]
                    || first.Position != position)
                {
                    return 0;
                }

                after = Math.Min(after, position - 1);
                if (!first.IsLate)
                {
                    return after;
                }
            }
        }

        return after;
    }
}
