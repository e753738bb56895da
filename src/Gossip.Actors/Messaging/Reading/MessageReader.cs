using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;

namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Makes messages from delivered entries, for one consumer. It decodes each entry once and
/// remembers the last content type, so it is not thread-safe.
/// </summary>
internal sealed class MessageReader<T>(MessageTypes types)
    where T : notnull
{
    private const string UntypedAdvice =
        " To read messages that name no type, call AcceptUntyped<T>() for the reader's type.";

    private readonly bool _isRaw = !types.Contains(typeof(T)) && (typeof(T) == typeof(string)
        || typeof(T) == typeof(byte[]) || typeof(T) == typeof(ReadOnlyMemory<byte>));

    private DeliveredEntry? _entry;
    private ImmutableArray<Payload> _payloads;
    private MessageOrigin _origin = MessageOrigin.None;
    private long _missed;
    private string? _contentType;
    private MessageType? _type;
    private bool _mayMatch;

    /// <summary>Returns the function that acknowledges the messages of an entry.</summary>
    public Func<DeliveredEntry, Func<MessagePosition, CancellationToken, Task>>? Acknowledger
    {
        get;
        init;
    }

    /// <summary>
    /// Set for <c>TopicActor&lt;T&gt;</c>, which must still get the messages that release 50a6274
    /// gave it. JSON that lacks a required member is then read with default values, unless all
    /// its members would be ignored, and this is called with the reason why it is incomplete.
    /// A reader of <see cref="object"/> then gets only registered types.
    /// </summary>
    public Action<GossipException>? OnIncomplete { get; init; }

    /// <summary>
    /// Refuses a <typeparamref name="T"/> that no message can be. Such a reader would acknowledge
    /// every message of a registered type without getting it.
    /// </summary>
    /// <exception cref="GossipException">message-type-unknown.</exception>
    public void ThrowIfSelectsNothing()
    {
        if (!_isRaw && typeof(T) != typeof(object)
            && !types.Registered.Any(registered => MayMatch(registered.Type)))
        {
            throw new GossipException(
                "message-type-unknown",
                $"No registered message type can be read as {typeof(T)}. Register the type, or "
                + "those that derive from it, with AddMessage.");
        }
    }

    /// <summary>Describes the messages that this reader selects, for other workers.</summary>
    public TypeSelection SelectedTypes()
    {
        var selected =
            from registered in types.Registered
            where MayMatch(registered.Type)
            let isWhole = typeof(T).IsAssignableFrom(registered.Type)
            select ((string?)registered.Name, isWhole ? null : typeof(T).Name);
        var readsUntyped = typeof(T) == typeof(object) || types.FindUntyped(typeof(T)) is not null;
        return _isRaw ? TypeSelection.All
            : TypeSelection.Of(readsUntyped ? selected.Append(default) : selected);
    }

    /// <summary>Makes the message with an index below <c>entry.Entry.PayloadCount</c>.</summary>
    /// <returns>
    /// The message, or null. If <paramref name="error"/> is null too, the message has a registered
    /// type that this reader does not select.
    /// </returns>
    public Message<T>? Read(
        TopicName topic, DeliveredEntry entry, int index, out UnreadableMessageException? error,
        int attempt = 1)
    {
        if (!ReferenceEquals(entry, _entry))
        {
            Open(topic, entry, entry.Entry.PayloadsInPlace);
        }

        var payload = _payloads[index];
        var value = ReadValue(payload, out var reason);
        var topicId = entry.Entry.SignedHeader.Topic;
        error = reason is null
            ? null
            : new(reason, MessageTypes.NameOf(payload), Create(payload.Data, _origin, attempt: 1));
        if (value is not T selected)
        {
            return null;
        }

        var origin = _missed == 0 ? _origin : _origin with { MissedEntries = _missed };
        _missed = 0;
        if (WithdrawnCopy.IsCopy(payload, topicId))
        {
            origin = origin with { IsLate = true };
        }

        return Create(selected, origin, attempt);

        // The keys are computed now, because a message that is kept must not keep its entry.
        Message<TValue> Create<TValue>(TValue content, MessageOrigin from, int attempt)
            where TValue : notnull
        {
            var key = IdempotencyKeys.SharedBy(topicId, payload);
            return new(content, from, index, payload.Headers, key)
            {
                Attempt = attempt,
                KeyOfContent =
                    key is null ? null : IdempotencyKeys.OfOccurrenceContent(topicId, payload),
            };
        }
    }

    /// <summary>Decodes a body. The result is selected if it is a <typeparamref name="T"/>.
    /// </summary>
    public object? ReadValue(Payload payload, out GossipException? reason) =>
        _isRaw ? ReadRaw(payload, typeof(T), out reason) : ReadTyped(payload, out reason);

    private static object? ReadRaw(Payload payload, Type type, out GossipException? reason)
    {
        var data = payload.Data;
        reason = type == typeof(string) && !Utf8.IsValid(data.Span)
            ? new("message-unreadable", "The message is not UTF-8 text. Read it as bytes.")
            : null;
        return reason is not null ? null
            : type == typeof(string) ? Encoding.UTF8.GetString(data.Span)
            : type == typeof(byte[]) ? data.ToArray()
            : (object)data;
    }

    /// <summary>Whether a value of a registered type can be a <typeparamref name="T"/>.</summary>
    private static bool MayMatch(Type registered) => typeof(T).IsAssignableFrom(registered)
        || registered.IsAssignableFrom(typeof(T))
        || (typeof(T).IsInterface && !registered.IsSealed)
        || (registered.IsInterface && !typeof(T).IsSealed);

    /// <summary>
    /// Begins an entry whose payloads are already decoded. Call it also for an entry without
    /// selected messages, so that the next message reports the entries that were missed before it.
    /// </summary>
    public void Open(
        TopicName topic, DeliveredEntry entry, ImmutableArray<Payload> payloads,
        ReadMark mark = default)
    {
        (_entry, _payloads) = (entry, payloads);
        _missed += entry.Missed?.Count ?? 0;
        _origin = new()
        {
            Topic = topic.Value,
            Entry = entry.Entry.Id,
            Dot = entry.Entry.Dot,
            Author = entry.Entry.Header.Log.Author,
            Time = MessageOrigin.TimeOf(entry.Entry.Header.Time),
            Position = entry.Position,
            Mark = mark,
            IsLate = entry.IsLate,
            Acknowledge = Acknowledger?.Invoke(entry),
        };
    }

    private object? ReadTyped(Payload payload, out GossipException? reason)
    {
        var contentType = ContentTypes.Of(payload);
        if (_type is null || contentType != _contentType)
        {
            (_contentType, _type) = (contentType, types.FindFor(contentType));
            _mayMatch = _type is not null && MayMatch(_type.Type);
        }

        if (_type is not { } type)
        {
            return ReadUnregistered(payload, contentType, out reason);
        }

        reason = null;
        var value = _mayMatch ? type.TryRead(type.Read, payload.Data, out reason) : null;
        if (reason is not null && OnIncomplete is not null && type.ReadIncomplete is { } read
            && type.TryRead(read, payload.Data, out _) is { } incomplete)
        {
            OnIncomplete(reason);
            (value, reason) = (incomplete, null);
        }

        return value;
    }

    private object? ReadUnregistered(
        Payload payload, string? contentType, out GossipException? reason)
    {
        var isUntyped = ContentTypes.TypeNameIn(contentType) is null;
        if (typeof(T) == typeof(object) && OnIncomplete is null && isUntyped)
        {
            var isText = ContentTypes.IsText(contentType) && Utf8.IsValid(payload.Data.Span);
            return ReadRaw(payload, isText ? typeof(string) : typeof(byte[]), out reason);
        }

        // The deletion of a key usually has no body, and so no type.
        if (payload.Data.IsEmpty && LatestHeaders.IsDeletion(payload))
        {
            reason = null;
            return null;
        }

        if (isUntyped && types.FindUntyped(typeof(T)) is { } type)
        {
            return type.TryRead(type.Read, payload.Data, out reason);
        }

        reason = MessageTypes.Unknown(contentType, isUntyped ? UntypedAdvice : "");
        return null;
    }
}
