using System.Runtime.CompilerServices;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Publishes and handles messages in the transactions of a context.</summary>
public static class GossipDbContextExtensions
{
    /// <summary>
    /// Adds a message to the changes of the context. The next <c>SaveChanges</c> saves it, and it
    /// is published if and only if that transaction commits.
    /// </summary>
    /// <param name="db">A context that was registered with <c>AddGossipOutbox</c>.</param>
    /// <param name="topic">The topic. The row waits until the node may write to it.</param>
    /// <param name="message">
    /// A string, bytes, or an object of a registered type. It is serialized during this call.
    /// </param>
    /// <param name="options">As for a direct publish. The default message id is random.</param>
    /// <exception cref="ArgumentException">
    /// The topic is not valid, or the options have a <c>Key</c> or an <c>AcksTimeout</c>.
    /// </exception>
    /// <exception cref="GossipException">A publish would refuse the message.</exception>
    public static void Publish<T>(
        this DbContext db, string topic, T message, PublishOptions? options = null)
        where T : notnull =>
        OutboxWriter.Add(db, topic, OutgoingMessage.Of(message), options ?? new());

    /// <summary>
    /// Handles a message unless this consumer has already done so. The changes of the context, the
    /// messages that it publishes and a record of the message are committed in one transaction.
    /// After a failure, the context tracks nothing, and the caller has to try again.
    /// </summary>
    /// <param name="db">A context without a transaction and without unsaved changes.</param>
    /// <param name="consumer">
    /// The name under which the message is recorded, usually that of the group: 1 to 128
    /// characters. Handlers that must each process the same message need different names.
    /// </param>
    /// <param name="message">The message, which is recognized by its idempotency key.</param>
    /// <param name="handle">Makes the changes. It need not save them.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>False if the message had already been handled.</returns>
    [OverloadResolutionPriority(1)]
    public static Task<bool> HandleOnceAsync<T>(
        this DbContext db, string consumer, Message<T> message, Func<Task> handle,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(consumer);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(consumer.Length, InboxRecord.LengthMax);
        ArgumentNullException.ThrowIfNull(message);
        ArgumentException.ThrowIfNullOrEmpty(message.IdempotencyKey);
        ArgumentNullException.ThrowIfNull(handle);
        return new InboxTransaction(db, consumer, message.IdempotencyKey)
            .RunAsync(handle, cancellationToken);
    }

    /// <inheritdoc
    ///     cref="HandleOnceAsync{T}(DbContext, string, Message{T}, Func{Task}, CancellationToken)"
    /// />
    public static Task<bool> HandleOnceAsync<T>(
        this DbContext db, string consumer, Message<T> message, Action handle,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(handle);
        return db.HandleOnceAsync(consumer, message, HandleAsync, cancellationToken);

        Task HandleAsync()
        {
            handle();
            return Task.CompletedTask;
        }
    }

    /// <inheritdoc
    ///     cref="HandleOnceAsync{T}(DbContext, string, Message{T}, Func{Task}, CancellationToken)"
    /// />
    public static Task<bool> HandleOnceAsync<T>(
        this DbContext db, string consumer, Message<T> message, Func<ValueTask> handle,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(handle);
        return db.HandleOnceAsync(consumer, message, () => handle().AsTask(), cancellationToken);
    }

    /// <inheritdoc
    ///     cref="HandleOnceAsync{T}(DbContext, string, Message{T}, Func{Task}, CancellationToken)"
    /// />
    public static Task<bool> HandleOnceAsync<T, TResult>(
        this DbContext db, string consumer, Message<T> message, Func<ValueTask<TResult>> handle,
        CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(handle);
        return db.HandleOnceAsync(consumer, message, () => handle().AsTask(), cancellationToken);
    }
}
