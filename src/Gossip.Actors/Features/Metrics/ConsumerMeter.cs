using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace Gossip.Actors.Features.Metrics;

/// <summary>Gauges for the topic actors and the durable subscriptions of a node.</summary>
internal sealed class ConsumerMeter
{
    private readonly BackgroundReading<SubscriptionStatus> _subscriptions;

    public ConsumerMeter(
        Meter meter, GossipNode node, Func<NodeStatus> status, SeriesLimit series,
        TimeProvider time)
    {
        _subscriptions = new(() => node.AllSubscriptionsAsync(CancellationToken.None), time);
        var actors = new SharedLook<TopicActorStatus[]>(() => [.. node.Actors()], time);
        var all = actors.Reader();
        meter.CreateObservableGauge(
            "gossip.actors.parked", () => all().LongCount(IsParked), null,
            "Topic actors that are parked.");
        meter.CreateObservableGauge(
            "gossip.actors.absent", () => (long)status().AbsentActors.Length, null,
            "Topic actors and entity classes that have stored data but were not started.");
        ForEachActor(
            "parked", "Whether a topic actor is parked: 1 or 0.", a => IsParked(a) ? 1 : 0);
        ForEachActor("lag", "Entries that a topic actor has not handled yet.", a => a.Lag);
        ForEachActor(
            "skipped", "Messages and entries that a topic actor has skipped after failures.",
            a => a.Skipped.Length + a.SkippedMessages.Length);
        meter.CreateObservableGauge(
            "gossip.subscription.lag",
            () => series.Keep("subscription", _subscriptions.Collect(), s => s.Lag)
                .Select(s => Of(s.Lag, s.Topic.Value, "subscription", s.Name)),
            null,
            "Entries that a durable subscription has not acknowledged yet.");

        void ForEachActor(string name, string help, Func<TopicActorStatus, long> value)
        {
            var read = actors.Reader();
            meter.CreateObservableGauge(
                $"gossip.actor.{name}",
                () => series.Keep("actor", read(), a => (IsParked(a), a.Lag))
                    .Select(a => Of(value(a), a.Topic.Value, "actor", a.Name)),
                null,
                help);
        }
    }

    /// <summary>Accepts the subscriptions as they were just read, and returns them.</summary>
    public ImmutableArray<SubscriptionStatus> Update(ImmutableArray<SubscriptionStatus> all) =>
        _subscriptions.Update(all);

    private static bool IsParked(TopicActorStatus actor) => actor.State == TopicActorState.Parked;

    private static Measurement<long> Of(long value, string topic, string tag, string name) =>
        new(value, new("topic", topic), new(tag, name));
}
