namespace Gossip.Actors;

/// <summary>
/// Handles many messages of a consumer group in one call. Register it like any other handler, and
/// set <see cref="ConsumerGroupOptions.MaxBatchSize"/> and
/// <see cref="ConsumerGroupOptions.MaxBatchWait"/>. A batch has one service scope, one pass through
/// the middleware and one transaction of the inbox.
/// </summary>
/// <typeparam name="T">See <see cref="IMessageHandler{T}"/>.</typeparam>
public interface IBatchHandler<T> : IMessageHandler<T>
    where T : notnull
{
    /// <summary>
    /// Handles a batch. Returning acknowledges all its messages. After an exception, they are
    /// passed again in smaller batches. A failure counts as an attempt only if a message was alone.
    /// </summary>
    /// <param name="messages">
    /// At least one message, all of one topic. Those with the same partition key are in order.
    /// </param>
    /// <param name="cancellationToken">
    /// Is canceled if the handler is still running some time after its worker began to leave.
    /// </param>
    Task HandleAsync(IReadOnlyList<Message<T>> messages, CancellationToken cancellationToken);

#pragma warning disable CA1033 // No class needs to call this.
    /// <inheritdoc/>
    Task IMessageHandler<T>.HandleAsync(Message<T> message, CancellationToken cancellationToken) =>
        HandleAsync([message], cancellationToken);
#pragma warning restore CA1033
}
