namespace Gossip.Actors.Features.Backlogs;

/// <summary>
/// Finds the pages that wait for a consumer which reads in this node's order. Not thread-safe.
/// </summary>
internal sealed class ReaderBacklog(IEntryStore store, DeliveryWatermarks watermarks, TopicId topic)
{
    private readonly CountedPages _pages = new();
    private MessageOffset _offset;
    private DeliveryHistory? _history;

    public async Task<BacklogCount> CountAsync(
        MessageOffset offset, Func<bool> mayRead, CancellationToken stop)
    {
        var history = await store.HistoryAsync(topic, stop).ConfigureAwait(false);
        if (history != _history)
        {
            _pages.Forget(0, history.ForgottenTo);
            _history = history;
        }

        if (offset != _offset)
        {
            _pages.Forget(0, Math.Max(offset.Position, _offset.Position) + 1);
            _offset = offset;
        }

        var waiting = IntervalSet.UpTo(watermarks.Of(topic))
            .Except(IntervalSet.UpTo(offset.Position));
        var uncounted = await _pages.CountAsync(waiting, CountPageAsync, mayRead)
            .ConfigureAwait(false);
        return new(
            _pages.All,
            uncounted.Sum(range => watermarks.CountBetween(topic, range.First - 1, range.Last)));

        async Task<MessageTally> CountPageAsync(SeqRange positions) => MessageTally.Of(
            positions,
            from entry in await IOrderIndex.Of(store, topic).CountPageAsync(topic, positions, stop)
                .ConfigureAwait(false)
            let messages = Math.Max(0, entry.Messages - offset.FirstIndexAt(entry.Number))
            select entry with { Messages = messages });
    }
}
