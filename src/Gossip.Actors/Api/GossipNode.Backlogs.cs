using System.Collections.Immutable;
using Gossip.Actors.Features.Backlogs;

namespace Gossip.Actors;

/// <summary>Reports how many messages wait for the node's consumers.</summary>
public sealed partial class GossipNode
{
    internal ReaderWatch ReaderWatch => _node.Outputs.ReaderWatch;

    internal BacklogCounter Backlogs => _features.Backlogs;

    /// <summary>
    /// Lists the topic actors like <see cref="Actors"/>, and reads the
    /// <see cref="TopicActorStatus.Backlog"/> of each from the store.
    /// </summary>
    internal async Task<ImmutableArray<TopicActorStatus>> ActorsAsync(
        CancellationToken cancellationToken = default) =>
    [
        .. await Task.WhenAll(Actors().Select(async actor => actor with
        {
            Backlog = await MeasureAsync(
                actor.Topic, $"actor {actor.Name}", _features.TopicActors.OffsetOf(actor),
                cancellationToken).ConfigureAwait(false),
        })).ConfigureAwait(false),
    ];

    /// <summary>Lists the running readers that have no durable name, with their backlogs.</summary>
    internal Task<ReaderStatus[]> UnnamedReadersAsync(CancellationToken stop) => Task.WhenAll(
        ReaderWatch.All.Where(reader => reader.Kind.IsUnnamed).Select(async reader => reader with
        {
            Backlog = await MeasureAsync(
                reader.Topic, $"reader {reader.Number}", reader.Offset, stop).ConfigureAwait(false),
        }));

    /// <summary>Returns the backlogs of all subscriptions, topic actors and groups.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    internal async Task<ImmutableArray<ConsumerBacklog>> BacklogsAsync(CancellationToken stop) =>
        await BacklogsAsync(await AllSubscriptionsAsync(stop).ConfigureAwait(false), stop)
            .ConfigureAwait(false);

    /// <summary>As above, for a caller that has just read the subscriptions.</summary>
    internal async Task<ImmutableArray<ConsumerBacklog>> BacklogsAsync(
        IEnumerable<SubscriptionStatus> subscriptions, CancellationToken stop)
    {
        var actors = await ActorsAsync(stop).ConfigureAwait(false);
        var groups = await Groups.ListAsync(stop).ConfigureAwait(false);
        return
        [
            .. subscriptions.SelectMany(
                s => IfKnown(ConsumerBacklog.Subscription, s.Topic.Value, s.Name, s.Backlog)),
            .. actors.SelectMany(
                a => IfKnown(ConsumerBacklog.Actor, a.Topic.Value, a.Name, a.Backlog)),
            .. groups.SelectMany(g => IfKnown(ConsumerBacklog.Group, g.Topic, g.Name, g.Backlog)),
        ];

        static ConsumerBacklog[] IfKnown(string kind, string topic, string name, Backlog? found) =>
            found is null ? [] : [new(kind, topic, name, found)];
    }

    /// <summary>Updates the metrics of the consumers from the store.</summary>
    internal Task MeasureConsumersAsync() => _features.Metrics.Meter!.Backlogs.RefreshAsync();

    private async Task<ImmutableArray<SubscriptionStatus>> WithBacklogsAsync(
        IEnumerable<SubscriptionStatus> subscriptions, CancellationToken stop) =>
    [
        .. await Task.WhenAll(subscriptions.Select(async s => s with
        {
            Backlog = await MeasureAsync(
                s.Topic, $"subscription {s.Name}", new(s.Position, s.AcknowledgedPayloads), stop)
                .ConfigureAwait(false),
        })).ConfigureAwait(false),
    ];

    /// <summary>Returns null if the node has left the topic in the meantime.</summary>
    private Task<Backlog?> MeasureAsync(
        TopicName topic, string consumer, MessageOffset offset, CancellationToken stop) =>
        Find(topic) is { } found
            ? Backlogs.MeasureAsync(found.Id, consumer, offset, stop)
            : Task.FromResult<Backlog?>(null);
}
