using System.Diagnostics;

namespace Gossip.Actors.Api.Packages;

/// <summary>Shows in a trace that a message was added to an outbox.</summary>
internal static class OutboxSpans
{
    /// <inheritdoc cref="UntracedScope"/>
    public static IDisposable EnterUntraced() => UntracedScope.Enter();

    /// <summary>Serializes a message in a span, unless it already has a trace context.</summary>
    public static SerializedMessage Create(
        string topic, OutgoingMessage message,
        Func<string, OutgoingMessage, SerializedMessage> serialize)
    {
        if (!MessageTracing.IsOn || ActivityContext.TryParse(
            message.Headers?.GetValueOrDefault(Payload.TraceParent), traceState: null, out _))
        {
            return serialize(topic, message);
        }

        using var span = MessageTracing.StartCreate(topic);
        try
        {
            var serialized = serialize(topic, message);
            MessageTracing.Describe(span, new Payload(default, [.. serialized.Headers]));
            return serialized;
        }
        catch (Exception e)
        {
            MessageTracing.Fail(span, e);
            throw;
        }
    }
}
