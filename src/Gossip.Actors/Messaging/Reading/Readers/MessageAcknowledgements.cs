namespace Gossip.Actors.Messaging.Reading.Readers;

/// <summary>
/// Stores a reader's acknowledgements in its durable subscription. The messages that the reader
/// does not select count as acknowledged once all that it got are, so that they leave no lag.
/// Thread-safe.
/// </summary>
internal sealed class MessageAcknowledgements(IDurableSubscription subscription)
{
    private readonly Lock _gate = new();
    private MessagePosition _acknowledged;

    /// <summary>After this message, the reader got nothing up to this position.</summary>
    private (MessagePosition Message, long Position) _passed;

    /// <inheritdoc cref="SubscribeOptions.TopicLeft"/>
    public CancellationToken TopicLeft { get; init; }

    public Func<MessagePosition, CancellationToken, Task> For(DeliveredEntry entry)
    {
        var count = entry.Entry.PayloadCount;
        return (message, stop) => AcknowledgeAsync(message, count, stop);
    }

    /// <summary>Notes that the reader has reached a position without another message.</summary>
    public Task PassAsync(MessagePosition lastDelivered, long position, CancellationToken stop)
    {
        lock (_gate)
        {
            _passed = (lastDelivered, position);
            if (_acknowledged != lastDelivered)
            {
                return Task.CompletedTask;
            }
        }

        return subscription.AcknowledgeAsync(new MessageOffset(position, 0), stop);
    }

    private async Task AcknowledgeAsync(MessagePosition message, int count, CancellationToken stop)
    {
        MessageOffset offset;
        lock (_gate)
        {
            offset = _passed.Message == message
                ? new(_passed.Position, 0)
                : MessageOffset.After(message, count);
            if ((message.Position, message.Index)
                .CompareTo((_acknowledged.Position, _acknowledged.Index)) > 0)
            {
                _acknowledged = message;
            }
        }

        try
        {
            await subscription.AcknowledgeAsync(offset, stop).ConfigureAwait(false);
        }
        catch (GossipException) when (TopicLeft.IsCancellationRequested)
        {
            // The subscription was deleted together with its topic.
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.Stopped)
        {
            // A host that shuts down expects a cancellation, and logs other exceptions as failures.
            throw new OperationCanceledException(
                "The node has shut down, so the message will be delivered again.", e);
        }
    }
}
