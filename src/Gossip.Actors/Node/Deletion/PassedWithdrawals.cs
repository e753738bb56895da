namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Remembers which withdrawn messages each named subscription had acknowledged, so that it does not
/// get their copies. Its position cannot show that later, because it also moves past the empty
/// places. Each range of messages is one of the <see cref="TopicMarks"/>.
/// </summary>
internal sealed class PassedWithdrawals(StoreAccess storage, TopicId topic)
{
    /// <summary>Returns the delivered messages that a commit is about to withdraw.</summary>
    public static MessageFrontier FindWithdrawn(TopicCommit commit, StatusView.Delivery? delivery)
    {
        var withdrawn = MessageFrontier.Empty;
        foreach (var log in commit.Logs)
        {
            if (log.ClosedAt is { } end
                && delivery?.Clock.Components.GetValueOrDefault(log.Log) is { } last && last >= end)
            {
                withdrawn = withdrawn.Add(MessageRange.Of(LogKey.Of(log.Log), new(end, last)));
            }
        }

        return withdrawn;
    }

    /// <summary>Call this method while the messages still have their positions.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task RecordAsync(
        MessageFrontier withdrawn, DeliveryOrder order, CancellationToken stop)
    {
        var readers = await storage.AskAsync(store => store.ReadersAsync(topic, stop))
            .ConfigureAwait(false);
        foreach (var reader in readers.Where(reader => !TopicMarks.IsHidden(reader.Name)))
        {
            var offset = new MessageOffset(reader.Position, reader.Payloads);
            var passed = await order.BeforeAsync(offset, stop).ConfigureAwait(false);
            await Task.WhenAll(passed.Intersect(withdrawn).Ranges.Select(range => storage.DoAsync(
                store => store.WriteReaderAsync(topic, MarkOf(reader.Name, range), stop))))
                .ConfigureAwait(false);
        }

        if (storage.Features.Database is SharedStore shared)
        {
            await storage.DoAsync(_ => RecordForOthersAsync(shared, withdrawn, order, stop))
                .ConfigureAwait(false);
        }
    }

    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> ReadAsync(string subscription, CancellationToken stop) =>
        MessageFrontier.Of(
            (await ListAsync(subscription, stop).ConfigureAwait(false)).Select(TopicMarks.RangeOf));

    /// <summary>A subscription that starts over, or goes back, must get the copies.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task ForgetAsync(string subscription, CancellationToken stop)
    {
        foreach (var mark in await ListAsync(subscription, stop).ConfigureAwait(false))
        {
            await storage.DoAsync(store => store.RemoveReaderAsync(topic, mark.Name, stop))
                .ConfigureAwait(false);
        }
    }

    private static ConsumerOffset MarkOf(string subscription, MessageRange range) =>
        TopicMarks.Of(TopicMarks.Passed, subscription, range);

    /// <summary>The other seats learn of a closure only when the positions are gone.</summary>
    private async Task RecordForOthersAsync(
        SharedStore shared, MessageFrontier withdrawn, DeliveryOrder order,
        CancellationToken stop)
    {
        var readers = await shared.Writer
            .WithAsync((session, _) => SeatSubscriptions.ReadOthers(session, topic), stop)
            .ConfigureAwait(false);
        List<(long Topic, long Seat, ConsumerOffset Mark)> marks = [];
        foreach (var alike in readers.Where(reader => !TopicMarks.IsHidden(reader.Place.Name))
            .GroupBy(reader => new MessageOffset(reader.Place.Position, reader.Place.Payloads)))
        {
            var passed = await order.BeforeAsync(alike.Key, stop).ConfigureAwait(false);
            marks.AddRange(
                from range in passed.Intersect(withdrawn).Ranges
                from reader in alike
                select (reader.Topic, reader.Seat, MarkOf(reader.Place.Name, range)));
        }

        await shared.Writer.WriteAsync(
            (session, _) => marks.ForEach(
                one => SeatSubscriptions.Write(session, one.Topic, one.Seat, one.Mark)),
            stop).ConfigureAwait(false);
    }

    private Task<List<ConsumerOffset>> ListAsync(string subscription, CancellationToken stop) =>
        storage.AskAsync(async store =>
        {
            var history = await store.HistoryAsync(topic, stop).ConfigureAwait(false);
            var prefix = TopicMarks.PrefixOf(TopicMarks.Passed, subscription);
            return history.TakenBack == 0
                ? []
                : await new TopicMarks(store, topic).ListAsync(prefix, stop).ConfigureAwait(false);
        });
}
