namespace Gossip.Actors.Features.Backlogs;

/// <summary>Finds the pages of each log that wait for a consumer group. Not thread-safe.</summary>
internal sealed class GroupBacklog(IEntryStore store, NodeFacts facts, GroupId group)
{
    /// <summary>Decoding this many bytes of small messages takes about a millisecond.</summary>
    private const int PageBytes = 256 * 1024;

    private readonly bool _isKeyless = Buckets.AreKeylessIn(group.Name);
    private Dictionary<LogKey, CountedPages> _logs = [];
    private MessageFrontier _waiting = MessageFrontier.Empty;

    public async Task<BacklogCount> CountAsync(
        MessageFrontier waiting, Func<bool> mayRead, CancellationToken stop)
    {
        ForgetChangedPages(waiting);
        var ids = (facts.DeliveryOf(group.Topic)?.Clock ?? VectorClock.Zero).Components.Keys
            .ToDictionary(LogKey.Of);
        var uncounted = 0L;
        foreach (var log in waiting.Logs.Where(log => ids.ContainsKey(log.Log)))
        {
            var rest = await _logs[log.Log]
                .CountAsync(
                    SlotsOf(log), slots => CountPageAsync(ids[log.Log], log, slots, stop), mayRead)
                .ConfigureAwait(false);
            uncounted += rest.Slots;
        }

        return new([.. _logs.Values.SelectMany(pages => pages.All)], uncounted);
    }

    private static IntervalSet SlotsOf(LogFrontier log) =>
        IntervalSet.Of(log.Ranges.Select(range => range.Entries));

    private int CountWaiting(Entry entry, LogFrontier waiting) =>
        entry.PayloadsInPlace.Index().Count(message => !message.Item.IsErased && Buckets.Has(
            waiting.BucketsAt(new(entry.Header.Seq, message.Index)),
            Buckets.Of(entry.Id, message.Index, message.Item, _isKeyless)));

    private void ForgetChangedPages(MessageFrontier waiting)
    {
        _logs = waiting.Logs.ToDictionary(
            log => log.Log, log => _logs.GetValueOrDefault(log.Log) ?? new());
        foreach (var changed in waiting.Except(_waiting).Union(_waiting.Except(waiting)).Logs)
        {
            foreach (var slots in SlotsOf(changed))
            {
                _logs.GetValueOrDefault(changed.Log)?.Forget(slots.First, slots.Last);
            }
        }

        _waiting = waiting;
    }

    /// <summary>
    /// Where only some buckets are behind, the payloads must be read, because a single partition
    /// key can have all of the messages or none.
    /// </summary>
    private async Task<MessageTally> CountPageAsync(
        LogId log, LogFrontier waiting, SeqRange slots, CancellationToken stop)
    {
        var first = new MessageSlot(slots.First, 0);
        var range = waiting.Ranges.First(range => range.To > first);
        if (range.Buckets == MessageRange.AllBuckets && range.From <= first
            && range.To.Seq > slots.First)
        {
            var whole = new SeqRange(slots.First, Math.Min(slots.Last, range.To.Seq - 1));
            var page = await IOrderIndex.Of(store, group.Topic)
                .CountPageAsync(group.Topic, log, whole, stop).ConfigureAwait(false);
            return MessageTally.Of(whole, page);
        }

        var entries = await store
            .ReadAsync(group.Topic, log, slots, MessageTally.PageOf(slots), PageBytes, stop)
            .ConfigureAwait(false);
        return MessageTally.Of(slots, entries.Select(entry =>
            new EntryCount(entry.Header.Seq, CountWaiting(entry, waiting), entry.Header.Time)));
    }
}
