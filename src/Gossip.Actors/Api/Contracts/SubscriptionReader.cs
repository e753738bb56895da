namespace Gossip.Actors;

/// <summary>Reader of a named subscription, and when it began.</summary>
public sealed record SubscriptionReader(string Name, DateTimeOffset Since)
{
    /// <summary>
    /// The unreadable message at which the reader waits, or null. The subscription can be moved
    /// while its reader waits; see <see cref="UnreadableAction.Wait"/>.
    /// </summary>
    public MessagePosition? BlockedAt { get; init; }
}
