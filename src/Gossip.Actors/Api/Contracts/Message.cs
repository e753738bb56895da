using System.Collections.Immutable;
using System.Diagnostics;

namespace Gossip.Actors;

/// <summary>A message of a topic, as a reader receives it.</summary>
public sealed class Message<T>
    where T : notnull
{
    private readonly ImmutableArray<KeyValuePair<string, string>> _headers;
    private readonly MessageOrigin _origin;
    private readonly int _index;
    private readonly string? _sharedKey;
    private readonly DateTimeOffset? _expiresAt;

    /// <summary>Creates a message for a test. All other properties are optional.</summary>
    /// <param name="value">The content of the message.</param>
    public Message(T value)
        : this(value, MessageOrigin.None, 0, [])
    {
    }

    internal Message(
        T value, MessageOrigin origin, int index,
        ImmutableArray<KeyValuePair<string, string>> headers, string? sharedKey = null) =>
        (Value, _origin, _index, _headers, _sharedKey) = (value, origin, index, headers, sharedKey);

    /// <summary>The content of the message.</summary>
    public T Value { get; }

    /// <summary>Name of the topic.</summary>
    public string Topic
    {
        get => _origin.Topic;
        init => _origin = _origin with { Topic = value };
    }

    /// <summary>
    /// Identifies the stored message on every node. A publish that was retried on another node can
    /// be stored twice, with two ids. To recognize repetitions, use <see cref="IdempotencyKey"/>.
    /// </summary>
    public string Id
    {
        get => field ??= _origin.Entry is { } entry ? MessageOrigin.IdOf(entry, _index) : "";
        init;
    }

    /// <summary>
    /// The key by which to recognize a message that was already handled, for example as a unique
    /// key in a database. It is the same on every node, and for all messages of a topic that have
    /// the same <see cref="MessageId"/> and content. Without a message id, it is <see cref="Id"/>.
    /// It has at most 69 ASCII characters.
    /// </summary>
    public string IdempotencyKey
    {
        get => field ?? _sharedKey ?? Id;
        init;
    }

    /// <summary>The id that its publisher gave it; see <see cref="PublishOptions.MessageId"/>.
    /// </summary>
    public string? MessageId
    {
        get => field ?? Headers.GetValueOrDefault(Payload.MessageIdHeader);
        init;
    }

    /// <summary>The subject, or null; see <see cref="PublishOptions.Subject"/>.</summary>
    public string? Subject
    {
        get => field ?? Headers.GetValueOrDefault(Payload.SubjectHeader);
        init;
    }

    /// <summary>The registered name of the type that the content type names, or null.</summary>
    public string? TypeName
    {
        get => field ?? ContentTypes.TypeNameIn(Headers);
        init;
    }

    /// <summary>The partition key, or null; see <see cref="PublishOptions.PartitionKey"/>.
    /// </summary>
    public string? PartitionKey
    {
        get => field ?? Headers.GetValueOrDefault(Buckets.KeyHeader);
        init;
    }

    /// <summary>Counts the attempts of a consumer group, from 1. Other readers get 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>When the message expires, or null; see <see cref="PublishOptions.TimeToLive"/>.
    /// </summary>
    public DateTimeOffset? ExpiresAt
    {
        get => _expiresAt ?? MessageExpiry.Parse(Headers.GetValueOrDefault(MessageExpiry.Header));
        init => _expiresAt = value;
    }

    /// <summary>The DID of the node that published the message.</summary>
    public string Author
    {
        get => _origin.Author.ToString()!;
        init => _origin = _origin with { Author = value };
    }

    /// <summary>When the message was published, by its author's clock.</summary>
    public DateTimeOffset Time
    {
        get => _origin.Time;
        init => _origin = _origin with { Time = value };
    }

    /// <summary>Where the message is in this node's order of delivery.</summary>
    public MessagePosition Position
    {
        get => new(_origin.Position, _index);
        init => (_origin, _index) = (_origin with { Position = value.Position }, value.Index);
    }

    /// <summary>
    /// Covers this message and all that the reader has passed before it. Give it to
    /// <see cref="StartAt.After(string)"/> to continue on any node. It is URL-safe text of at most
    /// 4,096 characters. It is empty in consumer groups and topic actors, which keep their own
    /// progress.
    /// </summary>
    public string Cursor
    {
        get => field ??= _origin.Mark.CursorAfter(_index);
        init;
    }

    /// <summary>
    /// Where the message is in its author's log, as opaque text that is the same on every node.
    /// Store it with a copy of the message. If you later create a message with this slot and no
    /// position, <see cref="ResolvedStart.Covers{T}"/> judges it like the original, even if
    /// retention has deleted that.
    /// </summary>
    /// <exception cref="FormatException">The text is not the slot of a message.</exception>
    public string Slot
    {
        get => _origin.Dot is { } dot ? SlotText.Format(dot, _index) : "";
        init
        {
            if (value is not "")
            {
                (var dot, _index) = SlotText.Parse(value);
                _origin = _origin with { Dot = dot };
            }
        }
    }

    /// <summary>
    /// The headers of the message. Names are case-sensitive. If a name occurs several times, this
    /// has its first value.
    /// </summary>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => field ??= TypedMessageHeaders.Of(_headers, Value);
        init;
    }

    /// <summary>
    /// Whether the message is out of order: later messages of its author were delivered first
    /// because no peer had it, it is delivered again because its revocation became void, or it is
    /// the copy of a message that was withdrawn.
    /// </summary>
    public bool IsLate
    {
        get => _origin.IsLate;
        init => _origin = _origin with { IsLate = value };
    }

    /// <summary>
    /// The number of entries that retention deleted before this reader or its node reached them,
    /// since the previous message. An entry holds one or more messages. It is normally 0.
    /// </summary>
    public long MissedEntries
    {
        get => _origin.MissedEntries;
        init => _origin = _origin with { MissedEntries = value };
    }

    /// <summary>Called by <see cref="AcknowledgeAsync"/>. A test can set it.</summary>
    public Func<MessagePosition, CancellationToken, Task>? OnAcknowledge
    {
        private get => _origin.Acknowledge;
        init => _origin = _origin with { Acknowledge = value };
    }

    internal MessageOrigin Origin => _origin;

    /// <summary>
    /// Starts a span that continues the publisher's trace. Dispose of it when the message is
    /// handled. Topic actors and the handlers of consumer groups already run in such a span.
    /// </summary>
    /// <returns>
    /// Null if nothing listens to <see cref="GossipNode.TraceSourceName"/>, or if the trace is not
    /// sampled.
    /// </returns>
    public Activity? StartActivity() => MessageTracing.IsOn
        ? MessageTracing.StartProcess(Topic, [new(default, [.. Headers])], Id)
        : null;

    /// <summary>
    /// Acknowledges this message and all earlier ones of a durable subscription, so that they are
    /// not delivered again. It does nothing for a reader without a name. It waits through an outage
    /// of the store.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// The call was cancelled, the reader was cancelled during an outage, or the node has shut
    /// down. The message may be delivered again.
    /// </exception>
    /// <exception cref="GossipException">
    /// Another reader took over, or the store is damaged or refuses the node.
    /// </exception>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) =>
        OnAcknowledge?.Invoke(Position, cancellationToken) ?? Task.CompletedTask;

    /// <summary>
    /// The idempotency key that release 0.6.0 gives to an occurrence of a recurring message; null
    /// for any other message.
    /// </summary>
    internal string? KeyOfContent { get; init; }

    /// <summary>Copies a message that the node has read, for code that takes any type.</summary>
    internal Message<object> AsObject() => new(Value, _origin, _index, _headers, _sharedKey)
    {
        Attempt = Attempt,
        ExpiresAt = _expiresAt,
        KeyOfContent = KeyOfContent,
    };
}
