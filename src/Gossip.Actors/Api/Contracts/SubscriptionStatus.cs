namespace Gossip.Actors;

/// <summary>
/// State of a named subscription: position, number of unacknowledged entries, current reader.
/// </summary>
public sealed record SubscriptionStatus(
    TopicName Topic, string Name, long Position, long Lag, SubscriptionReader? Reader = null)
{
    /// <inheritdoc cref="Subscription.AcknowledgedPayloads"/>
    public int AcknowledgedPayloads { get; init; }

    /// <summary>The lag in messages and as an age; null if the store could not count it.</summary>
    public Backlog? Backlog { get; init; }
}
