namespace Gossip.Actors;

/// <summary>Options of <see cref="IGossipSubscriber.SubscribeAsync{T}"/>.</summary>
public sealed record SubscribeOptions
{
    /// <summary>
    /// Name of a durable subscription, which resumes after the last message that was acknowledged
    /// on this node. It has one reader at a time. If null, the node stores no position.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// Where reading starts. A durable subscription uses it only when it is created.
    /// </summary>
    public StartAt Start { get; init; } = StartAt.Beginning;
}
