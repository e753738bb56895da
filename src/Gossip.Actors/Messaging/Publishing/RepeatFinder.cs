namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The step of the <see cref="OutgoingPipeline"/> that identifies retries: it finds the messages of
/// a call that the node already has, by their message ids.
/// </summary>
internal sealed class RepeatFinder(
    NodeContext node, MessageIdIndex index, PublishKeyRecovery recovery, Action throwIfClosed)
{
    private readonly BatchIds _batches = new(index);
    private int _hasWarned;

    /// <summary>False if the store cannot find messages by their ids.</summary>
    public bool IsIndexed => index.Store is not null;

    /// <summary>Gives a handler's messages their ids, and returns all ids.</summary>
    /// <exception cref="GossipException">message-id-conflict, store-….</exception>
    public async ValueTask<CallIds> ListIdsAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop)
    {
        if (batch.Handler is { } handler)
        {
            await handler.IdentifyAsync(topic.Name, batch.Messages, index, stop)
                .ConfigureAwait(false);
        }

        return new(topic.Id, batch);
    }

    /// <summary>
    /// Gives each message that the node has delivered the receipt of that first attempt. The ids
    /// must stay locked until the other messages are committed.
    /// </summary>
    /// <returns>A warning for the caller, or null.</returns>
    /// <exception cref="GossipException">message-id-conflict, store-…, stopped.</exception>
    public async Task<string?> MarkRepeatsAsync(
        TopicRef topic, CallIds ids, PublishOptions options, CancellationToken stop)
    {
        if (!IsIndexed && Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            node.Logger.MessageIdsNotIndexed();
        }

        await FindAsync(topic, ids, options, stop).ConfigureAwait(false);
        if (ids.Attempts.TrueForAll(attempt => attempt.Earlier is null))
        {
            return null;
        }

        var warning = options.MessageId is { } id
            ? await CompareBatchAsync(topic, id, ids, stop).ConfigureAwait(false)
            : null;
        SetReceipts(topic.Name, ids);
        return warning;
    }

    private async Task FindAsync(
        TopicRef topic, CallIds ids, PublishOptions options, CancellationToken stop)
    {
        throwIfClosed();
        var isRecovered = recovery.IsDone(topic.Id);
        await LookUpAsync().ConfigureAwait(false);
        if (!isRecovered && ids.Attempts.Exists(attempt => attempt.Earlier is null))
        {
            // After a restore, an unknown id may be in an entry that is coming back.
            await recovery.WaitAsync(topic.Id, throwIfClosed, stop).ConfigureAwait(false);
            await LookUpAsync().ConfigureAwait(false);
        }

        if (ids.FindUndelivered() is [_, ..] undelivered)
        {
            // This node's next entry follows only what it has delivered. With the receipt of an
            // undelivered message, the caller's next message could overtake that one.
            var timeout = options.AcksTimeout ?? node.Options.Times.AcksTimeout;
            var entries = undelivered.Select(receipt => receipt.Entry).Distinct();
            await index.WaitForDeliveryAsync(topic.Id, entries, timeout, stop)
                .ConfigureAwait(false);
            await LookUpAsync().ConfigureAwait(false);
        }

        async Task LookUpAsync() => ids.Match(await index
            .FindAsync(topic, ids.Hashes, options.HasPermanentIds, stop).ConfigureAwait(false));
    }

    private Task<string?> CompareBatchAsync(
        TopicRef topic, string id, CallIds ids, CancellationToken stop)
    {
        var size = default(PayloadListSize).With([.. ids.Attempts.Select(a => a.Message.Payload)]);
        Receipt?[] known = [.. ids.Attempts.Select(attempt => attempt.Earlier?.Receipt)];
        return _batches.CompareAsync(topic, id, known, size.FitsEntry, stop);
    }

    private void SetReceipts(TopicName topic, CallIds ids)
    {
        if (ids.FindUndelivered() is [var copied, ..])
        {
            node.Logger.UndeliveredMessageCopied(topic, MessageOrigin.IdOf(copied));
        }

        foreach (var attempt in ids.Attempts)
        {
            if (attempt.Earlier is { } first && !IsWrittenAgain(attempt, first.Receipt)
                && !first.IsUndelivered)
            {
                attempt.Message.Receipt = first.Receipt;
                attempt.Message.KeepsFirstTime = attempt.Message.IsDelayed;
            }
        }
    }

    /// <summary>
    /// An output that replaces a timer or a latest value must do so in every attempt, because an
    /// earlier attempt may have gone on to replace it.
    /// </summary>
    private static bool IsWrittenAgain(CallIds.Attempt attempt, Receipt first)
    {
        var message = attempt.Message;
        if (message.IdSource != IdSource.Handler)
        {
            return false;
        }

        // A timer keeps its id, so it is not published a second time.
        if (message.IsDelayed)
        {
            return message.Payload.HeaderOf(Payload.DelayKeyHeader) is not null;
        }

        if (message.Options.IsStillInEffect?.Invoke(attempt.Index, first) != false)
        {
            return false;
        }

        // With its id, subscriptions would hide the write as a copy, and keep the other value.
        message.Payload = message.Payload.WithoutMessageId();
        return true;
    }
}
