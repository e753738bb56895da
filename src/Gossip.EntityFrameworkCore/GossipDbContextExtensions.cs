using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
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
    /// <exception cref="InvalidOperationException">
    /// The message lacks the key of an added entity, which the database has yet to generate.
    /// </exception>
    /// <exception cref="GossipException">A publish would refuse the message.</exception>
    public static void Publish<T>(
        this DbContext db, string topic, T message, PublishOptions? options = null)
        where T : notnull => OutboxWriter.Add(
        db, topic, OutgoingMessage.Of(message), options ?? new(), RowInstructions.None);

    /// <summary>
    /// Cancels a delayed message, whichever call has set it, if and only if the transaction of the
    /// next <c>SaveChanges</c> commits. A message that is due by then may already be published.
    /// </summary>
    /// <param name="db">A context that was registered with <c>AddGossipOutbox</c>.</param>
    /// <param name="topic">The topic to which the message would be published.</param>
    /// <param name="key">
    /// The message's <see cref="PublishOptions.DelayKey"/>, or its id if it has no key.
    /// </param>
    /// <exception cref="ArgumentException">The topic is not valid.</exception>
    /// <exception cref="GossipException">The key is not valid.</exception>
    public static void CancelDelayed(this DbContext db, string topic, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        OutboxWriter.Cancel(db, topic, key);
    }

    /// <summary>
    /// Sets a key of a latest-value topic, if and only if the transaction of the next
    /// <c>SaveChanges</c> commits. The writes of one key keep the order of their transactions.
    /// </summary>
    /// <param name="db">A context that was registered with <c>AddGossipOutbox</c>.</param>
    /// <param name="topic">The topic. The relay opens it as a latest-value topic.</param>
    /// <param name="key">The key, which has 1 to 1,024 bytes.</param>
    /// <param name="value">A string, bytes, or an object of a registered type.</param>
    /// <param name="options">As for <see cref="Publish"/>.</param>
    /// <exception cref="ArgumentException">The topic or an option is not valid.</exception>
    /// <exception cref="GossipException">A write would refuse the key or the value.</exception>
    public static void PutLatest<T>(
        this DbContext db, string topic, string key, T value, PublishOptions? options = null)
        where T : notnull
    {
        LatestWrite.ValidateKey(key);
        OutboxWriter.Add(
            db, topic, OutgoingMessage.Of(value), options ?? new(), new() { LatestKey = key });
    }

    /// <summary>Deletes a key of a latest-value topic, as <see cref="PutLatest"/> sets one.
    /// </summary>
    /// <exception cref="ArgumentException">The topic or an option is not valid.</exception>
    /// <exception cref="GossipException">The key is not valid.</exception>
    public static void DeleteLatest(
        this DbContext db, string topic, string key, PublishOptions? options = null)
    {
        LatestWrite.ValidateKey(key);
        OutboxWriter.Add(
            db, topic, OutboxWriter.Empty, options ?? new(),
            new() { LatestKey = key, DeletesKey = true });
    }

    /// <summary>
    /// Handles a message unless this consumer has already done so. The changes of the context, the
    /// messages that the function publishes through it or through <see cref="IGossipPublisher"/>,
    /// and a record of the message are committed in one transaction. After a failure, the context
    /// tracks nothing, and the caller has to try again.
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
    /// <exception cref="InvalidOperationException">
    /// The transaction has ended inside the handler, for example with an error that it has caught.
    /// </exception>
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
        var inbox = new InboxTransaction(db, consumer, [InboxKeys.Of(message)]);
        return db.ChangeTracker.HasChanges()
            ? throw new InvalidOperationException(
                "The context has unsaved changes, which a repeated message would make again. Make "
                + "them in the function that you pass to HandleOnceAsync.")
            : inbox.RunAsync(_ => handle(), cancellationToken);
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
