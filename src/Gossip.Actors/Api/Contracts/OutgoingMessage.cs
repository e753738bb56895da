using System.Diagnostics;

namespace Gossip.Actors;

/// <summary>
/// A message with its own id and headers, for <see cref="IGossipPublisher.PublishBatchAsync"/>:
/// <c>OutgoingMessage.Of(order) with { MessageId = order.Id }</c>.
/// </summary>
public sealed record OutgoingMessage
{
    private OutgoingMessage(object value, Type declaredType, TypedPublish publish)
    {
        Value = value;
        DeclaredType = declaredType;
        Publish = publish;
    }

    /// <summary>Publishes a value by itself, as a variable of its declared type.</summary>
    internal delegate Task<PublishReceipt> TypedPublish(
        IGossipPublisher publisher, string topic, object value, PublishOptions options,
        CancellationToken stop);

    /// <summary>The object, the string or the bytes to publish.</summary>
    public object Value { get; }

    /// <summary>
    /// Makes a retry safe, like <see cref="PublishOptions.MessageId"/>. The retry can be part of
    /// another batch, or a call of its own. Avoid ids that consist of another id, # and a number,
    /// because such a call takes them for part of a <c>PublishManyAsync</c> and may refuse them.
    /// </summary>
    public string? MessageId { get; init; }

    /// <inheritdoc cref="PublishOptions.PartitionKey"/>
    public string? PartitionKey { get; init; }

    /// <summary>The subject of this message; see <see cref="PublishOptions.Subject"/>.</summary>
    public string? Subject { get; init; }

    /// <inheritdoc cref="PublishOptions.TimeToLive"/>
    public TimeSpan? TimeToLive { get; init; }

    /// <inheritdoc cref="PublishOptions.Delay"/>
    public TimeSpan? Delay { get; init; }

    /// <inheritdoc cref="PublishOptions.DelayKey"/>
    public string? DelayKey { get; init; }

    /// <summary>The headers of this message; see <see cref="PublishOptions.Headers"/>.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>
    /// The trace that the consumers of this message continue. By default it is the one in
    /// <see cref="Headers"/>, or else that of the call that publishes or serializes the message.
    /// </summary>
    public ActivityContext TraceContext { get; init; }

    /// <summary>A message can be published under the name of a registered base type.</summary>
    internal Type DeclaredType { get; }

    internal TypedPublish Publish { get; }

    /// <summary>Creates a message that is serialized when it is published.</summary>
    /// <param name="message">A string, bytes, or an object of a registered type.</param>
    public static OutgoingMessage Of<T>(T message)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        return new(
            message, typeof(T),
            static (publisher, topic, value, options, stop) =>
                publisher.PublishAsync(topic, (T)value, options, stop));
    }

    /// <summary>
    /// Creates a message from its serialized form, with the id in its headers. The node that
    /// publishes it need not know its type.
    /// </summary>
    public static OutgoingMessage Of(SerializedMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return Of(message.Data) with { MessageId = message.MessageId, Headers = message.Headers };
    }

    /// <summary>Returns the options of a call with this message's own in their place.</summary>
    internal PublishOptions OptionsIn(PublishOptions call) => call with
    {
        MessageId = MessageId,
        PartitionKey = PartitionKey ?? UnlessInHeaders(Buckets.KeyHeader, call.PartitionKey),
        Subject = Subject ?? UnlessInHeaders(Payload.SubjectHeader, call.Subject),
        TimeToLive = TimeToLive ?? UnlessInHeaders(MessageExpiry.Header, call.TimeToLive),
        Delay = Delay ?? UnlessInHeaders(Payload.DueHeader, call.Delay),
        DelayKey = DelayKey,
        Headers = HeadersWith(call.Headers),
    };

    private T? UnlessInHeaders<T>(string name, T? value) =>
        Headers?.ContainsKey(name) == true ? default : value;

    private IReadOnlyDictionary<string, string>? HeadersWith(
        IReadOnlyDictionary<string, string>? shared)
    {
        if (TraceContext == default && (Headers is null || shared is null))
        {
            return Headers ?? shared;
        }

        // The mark describes the content type, so it comes from the headers that supply that.
        var hasContentType = Headers?.Keys.Any(ContentTypes.IsHeader) == true;
        var hasTrace = Headers?.ContainsKey(Payload.TraceParent) == true;
        var isMarked = TypedMessageHeaders.AreMarked(hasContentType ? Headers : shared);
        var all = new Dictionary<string, string>(
            Headers?.AsEnumerable() ?? [], isMarked ? TypedMessageHeaders.Mark : null);
        foreach (var (name, value) in shared?.AsEnumerable() ?? [])
        {
            var isReplaced = (hasContentType && ContentTypes.IsHeader(name))
                || (hasTrace && name == Payload.TraceState);
            if (!isReplaced)
            {
                all.TryAdd(name, value);
            }
        }

        if (TraceContext != default)
        {
            var trace = TraceContext;
            all[Payload.TraceParent] =
                $"00-{trace.TraceId}-{trace.SpanId}-{(byte)trace.TraceFlags:x2}";
            all.Remove(Payload.TraceState);
            if (trace.TraceState is { Length: > 0 } state)
            {
                all[Payload.TraceState] = state;
            }
        }

        return all;
    }
}
