namespace Gossip.Actors.Node.Topics;

/// <summary>The order in which this node has delivered the messages of a topic.</summary>
internal sealed class DeliveryOrder(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts, TopicId topic)
{
    /// <summary>Returns the messages before a place in this node's order.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> BeforeAsync(MessageOffset offset, CancellationToken stop)
    {
        if (offset == default || facts.DeliveryOf(topic) is not { } delivery)
        {
            return MessageFrontier.Empty;
        }

        var before = facts.LogsOf(topic).PastOf(delivery);
        if (offset.Position < delivery.Position)
        {
            var later = await storage.AskAsync(
                store => IOrderIndex.Of(store, topic).SlotsAfterAsync(topic, offset.Position, stop))
                .ConfigureAwait(false);
            before = before.Except(MessageFrontier.Of(
                later.Select(slots => MessageRange.Of(LogKey.Of(slots.Log), slots.Slots))));
        }

        return offset.Messages > 0
            && await new TopicReader(storage, watermarks, topic)
                .FindAsync(offset.Position + 1, stop).ConfigureAwait(false) is { Dot: var dot } next
            ? before.Add(new(
                LogKey.Of(dot.Log),
                new(dot.Seq, 0),
                new MessageSlot(dot.Seq, offset.Messages - 1).Next(next.PayloadCount)))
            : before;
    }
}
