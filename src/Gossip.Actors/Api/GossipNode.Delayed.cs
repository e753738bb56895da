using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Delayed.Recurring;

namespace Gossip.Actors;

/// <summary>Operations on delayed and recurring messages.</summary>
public sealed partial class GossipNode
{
    internal DelayedMessages DelayedMessages => _features.Delayed;

    /// <summary>
    /// Publishes a message at each time that a cron expression names, until the node stops. Declare
    /// it on every instance and after each start. A consumer group handles each occurrence once
    /// while the nodes are connected. In a partition, each side may handle it, with the same
    /// <see cref="Message{T}.IdempotencyKey"/>.
    /// </summary>
    /// <param name="name">
    /// Identifies it in its topic: 1 to 48 letters, digits, dots, hyphens and underscores.
    /// </param>
    /// <param name="cron">
    /// The minute, hour, day, month and weekday, as in <c>0 2 * * *</c>. Seconds can come first.
    /// </param>
    /// <param name="topic">The topic that gets the messages. It is joined if necessary.</param>
    /// <param name="create">
    /// Creates the message from the time of an occurrence in UTC, and from nothing else. It is
    /// called several times for each occurrence, and on every instance.
    /// </param>
    /// <param name="options">The time zone, and what happens to missed occurrences.</param>
    /// <param name="cancellationToken">Cancels the call, not the messages.</param>
    /// <exception cref="GossipException">
    /// options-invalid, message-type-unknown, topic-in-memory, topic-unknown, store-…, stopped.
    /// </exception>
    public async Task DeclareRecurringMessageAsync<T>(
        string name, string cron, string topic, Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull => await DelayedMessages.Recurring
        .DeclareAsync(Recurrence.Create(name, cron, topic, create, options), cancellationToken)
        .ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<bool> CancelDelayedAsync(
        string topic, string messageId, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(messageId);
        PublishValidator.Check(new PublishOptions { MessageId = messageId });
        DurableFeature.Delays.ThrowIfInMemory(topic);
        Options.RequireStore("Canceling a delayed message of the topic", topic);
        await HubTopics.WaitBrieflyAsync(topic, cancellationToken).ConfigureAwait(false);
        var name = await UseAsync(topic, cancellationToken).ConfigureAwait(false);
        if (FindAttemptOutbox(name) is { } outbox
            && outbox.TryCancel(topic, messageId, out var wasWaiting))
        {
            return wasWaiting ?? await DelayedMessages
                .IsWaitingAsync(GetTopic(name), messageId, cancellationToken)
                .AbandonOn(cancellationToken).ConfigureAwait(false);
        }

        return await DelayedMessages.CancelAsync(GetTopic(name), messageId, cancellationToken)
            .AbandonOn(cancellationToken).ConfigureAwait(false);
    }
}
