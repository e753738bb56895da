using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>Named subscriptions, whose positions the node stores.</summary>
public sealed partial class GossipNode
{
    /// <summary>Counts the entries of a topic that can be read after a position.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    internal async Task<long> CountAsync(
        TopicName topic, long after, CancellationToken stop = default)
    {
        var id = IdOf(topic);
        return Math.Max(0, await _node.StoreAccess
            .AskAsync(store => store.CountAfterAsync(id, after, stop))
            .ConfigureAwait(false));
    }

    /// <summary>
    /// Opens a named subscription, whose position this node stores. Its name is unique in the
    /// topic. A new one begins before the first entry. Unless you need whole entries, use
    /// <see cref="IGossipSubscriber.SubscribeAsync{T}"/> with <see cref="SubscribeOptions.Name"/>.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, subscription-name, store-…, stopped.
    /// </exception>
    public Task<Subscription> SubscribeAsync(
        TopicName topic, string name, CancellationToken stop = default) =>
        SubscribeAsync(topic, name, Subscription.NewReader(), stop);

    /// <summary>
    /// Opens a named subscription under a reader's name, which other readers see. If that is null,
    /// the subscription acts for any current reader. Unless you need whole entries, use
    /// <see cref="IGossipSubscriber.SubscribeAsync{T}"/> with <see cref="SubscribeOptions.Name"/>.
    /// </summary>
    public Task<Subscription> SubscribeAsync(
        TopicName topic, string name, string? reader, CancellationToken stop = default) =>
        Subscription.OpenAsync(
            this, _node.StoreAccess, _node.Outputs.Readers, IdOf(topic), topic, name, reader, null,
            stop);

    /// <summary>Opens a named subscription. A new one begins at <paramref name="start"/>.</summary>
    internal Task<Subscription> OpenSubscriptionAsync(
        TopicName topic, string name, StartAt start, CancellationToken stop)
    {
        // After an outage, "now" would be later.
        start = start is StartAt.Next ? new StartAt.AtOffset(new(NewestOf(topic), 0)) : start;
        return Subscription.OpenAsync(
            this, _node.StoreAccess, _node.Outputs.Readers, IdOf(topic), topic, name,
            Subscription.NewReader(), () => FindFirstOffsetAsync(topic, start, stop), stop);
    }

    /// <summary>
    /// A subscription that has lost its position in a restart looks like a new one. A start at the
    /// end would skip what it had not acknowledged, and a position is from the earlier run.
    /// </summary>
    private Task<MessageOffset> FindFirstOffsetAsync(
        TopicName topic, StartAt start, CancellationToken stop) =>
        start is not (StartAt.AfterCursor or StartAt.AtTime)
        && Conditions.HasJustLostPositions(IdOf(topic))
            ? Task.FromResult(default(MessageOffset))
            : OffsetOfAsync(topic, start, stop);

    /// <summary>The named subscriptions of a topic, and how far each is behind.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<ImmutableArray<SubscriptionStatus>> SubscriptionsAsync(
        TopicName topic, CancellationToken stop = default) => await WithBacklogsAsync(
        await StoredSubscriptionsAsync(topic, stop).ConfigureAwait(false), stop)
        .ConfigureAwait(false);

    /// <summary>As <see cref="SubscriptionsAsync"/>, without counting their messages.</summary>
    internal async Task<ImmutableArray<SubscriptionStatus>> StoredSubscriptionsAsync(
        TopicName topic, CancellationToken stop)
    {
        var id = IdOf(topic);
        var all = ImmutableArray.CreateBuilder<SubscriptionStatus>();
        foreach (var offset in await _node.StoreAccess
            .AskAsync(store => store.ReadersAsync(id, stop))
            .ConfigureAwait(false))
        {
            var (name, position) = offset;
            if (TopicMarks.IsHidden(name))
            {
                continue;
            }

            // Side effects rarely save their position while they pass the entries of other nodes.
            position =
                Math.Max(position, ReaderWatch.PositionOf(ReaderKind.SideEffects, topic, name));
            var lag = await CountAsync(topic, position, stop).ConfigureAwait(false);
            all.Add(new(topic, name, position, lag, _node.Outputs.Readers.Of((id, name)))
            {
                AcknowledgedPayloads = offset.Payloads,
            });
        }

        return all.DrainToImmutable();
    }

    /// <summary>
    /// Returns the durable subscriptions of all topics, and how far each is behind. The metric of
    /// their lag then has these values.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    internal async Task<ImmutableArray<SubscriptionStatus>> AllSubscriptionsAsync(
        CancellationToken cancellationToken = default)
    {
        var all = new List<SubscriptionStatus>();
        foreach (var (_, topic) in _node.Topics.All.ToArray())
        {
            all.AddRange(
                await StoredSubscriptionsAsync(topic, cancellationToken).ConfigureAwait(false));
        }

        // Retention holds are stored like subscriptions, but nobody reads them.
        all.RemoveAll(s => RetentionHolds.IsAnyHold(s.Name));
        return _features.Metrics.Meter!.Consumers.Update(
            await WithBacklogsAsync(all, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Deletes a named subscription; does nothing when there is none.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public Task UnsubscribeAsync(TopicName topic, string name, CancellationToken stop = default)
    {
        var id = IdOf(topic);
        var removal = name == LatestHolds.Name
            ? Latest.OptOutAsync(id, stop)
            : _node.StoreAccess.DoAsync(
                store => _node.Outputs.Holds.RemoveAsync(id, name, store, stop));
        return removal.AbandonOn(stop);
    }
}
