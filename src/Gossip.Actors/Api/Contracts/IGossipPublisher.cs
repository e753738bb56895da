namespace Gossip.Actors;

/// <summary>
/// Publishes messages. It can be injected before the node has started; calls then wait for the
/// node. Thread-safe.
/// </summary>
public interface IGossipPublisher
{
    /// <summary>Publishes a message. It is on this node's disk when the task completes.</summary>
    /// <param name="topic">Name of the topic. A public topic is joined on first use.</param>
    /// <param name="message">
    /// A string, bytes, or an object whose runtime type is registered in
    /// <see cref="MessageTypes"/>.
    /// </param>
    /// <param name="options">Acknowledgements, idempotency key and headers.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be published.</param>
    /// <exception cref="AcknowledgementException">
    /// The message is published, but fewer peers than requested have confirmed it.
    /// </exception>
    /// <exception cref="GossipException">The message was refused, or the store failed.</exception>
    Task<PublishReceipt> PublishAsync<T>(
        string topic,
        T message,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>
    /// Publishes messages in order, with as few commits as their size allows. If one of them is
    /// invalid, none is published. If the store fails, the first ones may have been published.
    /// </summary>
    /// <param name="topic">Name of the topic. A public topic is joined on first use.</param>
    /// <param name="messages">The messages, which may be of different runtime types.</param>
    /// <param name="options">
    /// Options for all of the messages. With an idempotency key, they must fit into one entry.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. Messages may still be published.</param>
    /// <returns>One receipt for each message, in the same order.</returns>
    /// <exception cref="AcknowledgementException">
    /// The messages are published, but fewer peers than requested have confirmed them.
    /// </exception>
    /// <exception cref="GossipException">A message was refused, or the store failed.</exception>
    Task<IReadOnlyList<PublishReceipt>> PublishManyAsync<T>(
        string topic,
        IEnumerable<T> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>
    /// Publishes messages that each have their own id, partition key, subject, headers and trace
    /// context. They keep their order and share commits, and those that the node already has are
    /// not written again. If one is invalid or its id conflicts, none is published. If the store
    /// fails, the first ones may have been published.
    /// </summary>
    /// <remarks>
    /// The default implementation, which a fake or a decorator inherits, calls
    /// <see cref="PublishAsync{T}"/> for one message after the other, up to the first that fails.
    /// </remarks>
    /// <param name="topic">Name of the topic. A public topic is joined on first use.</param>
    /// <param name="messages">The messages, which may already be serialized.</param>
    /// <param name="options">
    /// The acknowledgements, and the headers, key and subject for messages that lack their own.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. Messages may still be published.</param>
    /// <returns>One receipt for each message, in the same order.</returns>
    /// <exception cref="ArgumentException">The options have a publish key or an id.</exception>
    /// <exception cref="AcknowledgementException">
    /// The messages are published, but fewer peers than requested have confirmed them.
    /// </exception>
    /// <exception cref="GossipException">A message was refused, or the store failed.</exception>
    async Task<IReadOnlyList<PublishReceipt>> PublishBatchAsync(
        string topic,
        IEnumerable<OutgoingMessage> messages,
        PublishOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(messages);
        var call = PublishOptions.ForBatch(options);
        var peers = call.Acks.PeerCount;
        List<PublishReceipt> receipts = [];
        AcknowledgementException? missing = null;
        foreach (var message in messages)
        {
            try
            {
                receipts.Add(await message
                    .Publish(this, topic, message.Value, message.OptionsIn(call), cancellationToken)
                    .ConfigureAwait(false));
            }
            catch (AcknowledgementException e)
            {
                // This error promises that all are published, so the rest follow without waiting.
                missing = e;
                receipts.AddRange(e.Published);
                call = call with { Acks = Acks.Local };
            }
        }

        return missing is null
            ? receipts
            : throw new AcknowledgementException(missing.Receipts, peers, missing.Uncounted)
            {
                Published = receipts,
            };
    }

    /// <summary>
    /// Cancels a message that was published with a <see cref="PublishOptions.Delay"/>. A node that
    /// does not learn of the cancellation in time still publishes the message.
    /// </summary>
    /// <param name="topic">The topic to which the message would be published.</param>
    /// <param name="messageId">
    /// The message's <see cref="PublishOptions.DelayKey"/>, or its id if it has no key. Its receipt
    /// has the same text as its id.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The message may still be canceled.</param>
    /// <returns>False if no such message was waiting at this node.</returns>
    /// <exception cref="GossipException">This node may not write, or the store failed.</exception>
    Task<bool> CancelDelayedAsync(
        string topic, string messageId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"{GetType().Name} does not implement {nameof(CancelDelayedAsync)}.");

    /// <summary>
    /// Declares how long and how much this node keeps of a library's own topic. The application's
    /// <see cref="GossipRetentionOptions.Topics"/> override it. The declaration replaces an earlier
    /// one and lasts until the node stops. It does not join the topic: make it before the first
    /// use, so that the node does not fetch history that it would delete.
    /// </summary>
    /// <param name="limits">The limits, with the name of one topic.</param>
    /// <param name="cancellationToken">Ends the wait for the node.</param>
    /// <exception cref="ArgumentException">The name or a limit is not valid.</exception>
    Task DeclareLimitsAsync(TopicLimits limits, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"{GetType().Name} does not implement {nameof(DeclareLimitsAsync)}.");
}
