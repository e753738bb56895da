using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The first two steps of the <see cref="OutgoingPipeline"/>: it serializes the messages of a call
/// with their headers and ids, and validates them. It waits for nothing and stores nothing, so a
/// call with an invalid message publishes none.
/// </summary>
internal sealed class BatchWriter(MessageTypes types, GossipLimitOptions sizes, NodeClock clock)
{
    /// <summary>Writes messages that share their options.</summary>
    /// <exception cref="GossipException">A message or an option is invalid.</exception>
    public OutgoingBatch Write<T>(TopicName topic, ReadOnlySpan<T> messages, PublishOptions options)
        where T : notnull
    {
        var now = TimeFor(options);
        var serialized = new OutgoingPayload[messages.Length];
        for (var i = 0; i < serialized.Length; i++)
        {
            serialized[i] = Serialize(messages[i], typeof(T), options, now);
        }

        // The node stores a key with one entry. A key may also stand for the same message from
        // another input of a handler, which would have another id.
        return options.Key is null
            ? Complete(topic, new(serialized, options, HandlerMessageIds.Current))
            : Complete(topic, new(serialized, options), isOneEntry: !messages.IsEmpty);
    }

    /// <summary>Writes messages that have their own ids and headers.</summary>
    /// <exception cref="GossipException">A message or an option is invalid.</exception>
    public OutgoingBatch WriteEach(
        TopicName topic, IEnumerable<OutgoingMessage> messages, PublishOptions options,
        HandlerMessageIds? handler)
    {
        var now = WriteTime.Read(clock);
        var serialized = messages.Select(message =>
        {
            ArgumentNullException.ThrowIfNull(message);
            var own = message.OptionsIn(options);
            PublishValidator.Check(own);
            return Serialize(message.Value, message.DeclaredType, own, now);
        });
        return Complete(topic, new([.. serialized], options, handler));
    }

    /// <summary>Writes payloads that must share one entry.</summary>
    /// <exception cref="GossipException">A message or an option is invalid.</exception>
    public OutgoingBatch WriteEntry(
        TopicName topic, ImmutableArray<Payload> payloads, PublishOptions options)
    {
        var now = TimeFor(options);
        var labelled = ImmutableArray.CreateRange(
            payloads, payload => OutgoingHeaders.Add(payload, options, now));
        return Complete(topic, OutgoingBatch.Of(labelled, options), isOneEntry: true);
    }

    /// <summary>Serializes one message with its headers, and does not validate it.</summary>
    /// <exception cref="GossipException">
    /// message-type-unknown, message-invalid, payload-header-invalid.
    /// </exception>
    public static Payload Serialize(
        object message, Type declared, PublishOptions options, MessageTypes types,
        WriteTime now)
    {
        ArgumentNullException.ThrowIfNull(message);
        Payload payload;
        try
        {
            payload = types.Write(message, declared);
        }
        catch (Exception e) when (e is not (GossipException or OutOfMemoryException))
        {
            throw new GossipException(
                "message-invalid",
                $"The message of type {message.GetType().Name} cannot be serialized: {e.Message}",
                e);
        }

        // The content type of a string is only a default.
        var isRelabelled = message is string && payload.Headers[0].Value == ContentTypes.Text
            && options.Headers?.Keys.Any(ContentTypes.IsHeader) == true;
        return OutgoingHeaders.Add(isRelabelled ? new(payload.Data) : payload, options, now);
    }

    /// <summary>Most messages have no deadline, and should not pay for judging the clock.</summary>
    private WriteTime TimeFor(PublishOptions options) =>
        options is { HasDelay: false, TimeToLive: null } ? default : WriteTime.Read(clock);

    private OutgoingPayload Serialize(
        object message, Type declared, PublishOptions options, WriteTime now)
    {
        var payload = Serialize(message, declared, options, types, now);
        var corrected = ContentTypeCorrection.Apply(message, payload, options, types);
        return new(corrected, options)
        {
            HadFalseContentType = !ReferenceEquals(corrected, payload)
                && !TypedMessageHeaders.AreMarked(options.Headers),
        };
    }

    /// <summary>Adds the ids, which count towards the limits, and validates the call.</summary>
    private OutgoingBatch Complete(TopicName topic, OutgoingBatch batch, bool isOneEntry = false)
    {
        PublishValidator.Check(topic, batch.Options.WritesSchedules);
        PublishValidator.Check(batch.Options, batch.Messages.Length);
        AddIds(batch);
        MarkDelayed(batch);
        if (topic.IsInMemory && Array.Exists(batch.Messages, message => message.IsDelayed))
        {
            DurableFeature.Delays.ThrowIfInMemory(topic.Value);
        }

        var payloads = OutgoingPayload.PayloadsOf(batch.Messages);
        if (isOneEntry)
        {
            PublishValidator.Check(payloads.AsSpan(), sizes);
            return batch;
        }

        PublishValidator.CheckEach(payloads.AsSpan(), sizes);
        foreach (var payload in payloads)
        {
            PublishValidator.CheckFit([payload]);
        }

        batch.Options.Admit?.Invoke(payloads);
        return batch;
    }

    /// <summary>A delayed message always has an id, by which it is stored and canceled.</summary>
    private static void MarkDelayed(OutgoingBatch batch)
    {
        // A topic actor publishes with a key, and must not fail at a header that it passes on.
        if (batch.Options.Key is not null || batch.Options.WritesSchedules)
        {
            return;
        }

        foreach (var message in batch.Messages)
        {
            message.IsDelayed = message.Payload.HeaderOf(Payload.DueHeader) is { } due
                && MessageExpiry.Parse(due) is not null;
            if (message is { IsDelayed: true, IdSource: IdSource.None })
            {
                var id = RandomSource.NextHex(32);
                message.SetId(id, IdSource.Caller);
            }
        }
    }

    private static void AddIds(OutgoingBatch batch)
    {
        for (var i = 0; i < batch.Messages.Length; i++)
        {
            var message = batch.Messages[i];
            if (batch.Options.MessageId is { } shared)
            {
                message.SetId(BatchIds.IdAt(shared, i), IdSource.Caller);
            }
            else if (message.Options.MessageId is { } own)
            {
                message.SetId(own, IdSource.Caller);
            }
            else if (batch.Handler is not null)
            {
                message.SetId(DerivedIds.Placeholder, IdSource.Handler);
            }
        }
    }
}
