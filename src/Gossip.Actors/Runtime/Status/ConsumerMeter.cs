using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace Gossip.Actors.Runtime;

/// <summary>Gauges for the topic actors and the durable subscriptions of a node.</summary>
internal sealed class ConsumerMeter
{
    private readonly GossipNode _node;
    private readonly Lock _gate = new();
    private Task _refresh = Task.CompletedTask;

    public ConsumerMeter(Meter meter, GossipNode node, Func<NodeStatus> status, TimeProvider time)
    {
        _node = node;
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
            "gossip.subscription.lag", ObserveSubscriptions, null,
            "Entries that a durable subscription has not acknowledged yet.");

        void ForEachActor(string name, string help, Func<TopicActorStatus, long> value)
        {
            var read = actors.Reader();
            meter.CreateObservableGauge(
                $"gossip.actor.{name}",
                () => read().Select(a => Of(value(a), a.Topic.Value, "actor", a.Name)), null, help);
        }
    }

    /// <summary>The subscriptions as they were last read from the store.</summary>
    public ImmutableArray<SubscriptionStatus> Subscriptions { get; set; } = [];

    private static bool IsParked(TopicActorStatus actor) => actor.State == TopicActorState.Parked;

    private static Measurement<long> Of(long value, string topic, string tag, string name) =>
        new(value, new("topic", topic), new(tag, name));

    /// <summary>A collector must not wait for the store, so each call prepares the next.</summary>
    private IEnumerable<Measurement<long>> ObserveSubscriptions()
    {
        lock (_gate)
        {
            _refresh = _refresh.IsCompleted ? Task.Run(RefreshAsync) : _refresh;
        }

        return Subscriptions.Select(s => Of(s.Lag, s.Topic.Value, "subscription", s.Name));
    }

    private async Task RefreshAsync()
    {
        try
        {
            await _node.AllSubscriptionsAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The store reports its own faults, and the last values stay.
        }
    }
}
