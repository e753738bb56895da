namespace Gossip.Actors;

/// <summary>Overloads for calls that have a cancellation token but no options.</summary>
public static class GossipMessagingExtensions
{
    /// <inheritdoc cref="IGossipPublisher.PublishAsync{T}"/>
    public static Task<PublishReceipt> PublishAsync<T>(
        this IGossipPublisher publisher,
        string topic,
        T message,
        CancellationToken cancellationToken)
        where T : notnull => publisher.PublishAsync(topic, message, null, cancellationToken);

    /// <inheritdoc cref="IGossipPublisher.PublishManyAsync{T}"/>
    public static Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        this IGossipPublisher publisher,
        string topic,
        IEnumerable<T> messages,
        CancellationToken cancellationToken)
        where T : notnull => publisher.PublishManyAsync(topic, messages, null, cancellationToken);

    /// <inheritdoc cref="IGossipPublisher.PublishBatchAsync"/>
    public static Task<IReadOnlyList<PublishReceipt>> PublishBatchAsync(
        this IGossipPublisher publisher,
        string topic,
        IEnumerable<OutgoingMessage> messages,
        CancellationToken cancellationToken) =>
        publisher.PublishBatchAsync(topic, messages, null, cancellationToken);

    /// <inheritdoc cref="IGossipSubscriber.SubscribeAsync{T}"/>
    public static IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        this IGossipSubscriber subscriber, string topic, CancellationToken cancellationToken)
        where T : notnull => subscriber.SubscribeAsync<T>(topic, null, cancellationToken);
}
