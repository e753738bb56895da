using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Diagnostics;

/// <summary>
/// Spans of published and processed messages, by the semantic conventions of OpenTelemetry. The
/// context travels in the headers of a payload, as W3C Trace Context. Costs nothing while nobody
/// listens to the source.
/// </summary>
internal static class MessageTracing
{
    private const string Parent = Payload.TraceParent;
    private const string State = Payload.TraceState;

    private static readonly ActivitySource Source = new(
        GossipNode.TraceSourceName, typeof(MessageTracing).Assembly.GetName().Version!.ToString(3));

    /// <summary>Whether anybody listens.</summary>
    public static bool IsOn => Source.HasListeners();

    /// <summary>Publishes payloads in a span, if anybody listens.</summary>
    public static Task<T> PublishAsync<T>(
        TopicName topic, ImmutableArray<Payload> payloads,
        Func<ImmutableArray<Payload>, Task<T>> publish) =>
        IsOn ? TraceAsync(topic, payloads, publish) : publish(payloads);

    private static async Task<T> TraceAsync<T>(
        TopicName topic, ImmutableArray<Payload> payloads,
        Func<ImmutableArray<Payload>, Task<T>> publish)
    {
        using var span = Source.StartActivity(
            ActivityKind.Producer, tags: TagsOf("publish", "send", topic, payloads.Length),
            name: $"publish {topic}");
        try
        {
            return await publish(Stamp(payloads, span)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span?.SetStatus(ActivityStatusCode.Error, e.Message);
            throw;
        }
    }

    /// <summary>
    /// Puts the span's context into the first payload: one header for what is published together.
    /// Payloads that have one, and those that would not fit an entry then, stay as they are.
    /// </summary>
    private static ImmutableArray<Payload> Stamp(ImmutableArray<Payload> payloads, Activity? span)
    {
        if (span?.Id is not { } id || payloads.IsEmpty
            || payloads.Any(payload => ContextOf(payload) != default))
        {
            return payloads;
        }

        var headers = payloads[0].Headers.Add(new(Parent, id));
        var stamped = payloads.SetItem(0, payloads[0] with
        {
            Headers = span.TraceStateString is { } state ? headers.Add(new(State, state)) : headers,
        });
        return default(PayloadListSize).With(stamped.AsSpan()).FitsEntry ? stamped : payloads;
    }

    /// <summary>
    /// Starts the span of a topic actor that handles an entry; null when it is not sampled. It
    /// continues the trace of the publish, or is linked to those of several that share the entry.
    /// </summary>
    public static Activity? StartProcess(TopicName topic, ImmutableArray<Payload> payloads)
    {
        ActivityContext[] sent =
            [.. payloads.Select(ContextOf).Where(context => context != default).Distinct()];
        return Source.StartActivity(
            ActivityKind.Consumer, sent is [var one] ? one : default,
            TagsOf("process", "process", topic, payloads.Length),
            sent.Length > 1 ? sent.Select(context => new ActivityLink(context)) : null,
            name: $"process {topic}");
    }

    private static ActivityContext ContextOf(Payload payload) =>
        payload.Headers.FirstOrDefault(header => header.Key == Parent).Value is { } parent
        && ActivityContext.TryParse(
            parent, payload.Headers.FirstOrDefault(header => header.Key == State).Value,
            isRemote: true, out var context)
            ? context
            : default;

    private static IEnumerable<KeyValuePair<string, object?>> TagsOf(
        string name, string type, TopicName topic, int payloads) =>
    [
        new("messaging.system", "gossip"),
        new("messaging.operation.name", name),
        new("messaging.operation.type", type),
        new("messaging.destination.name", topic.Value),
        new("messaging.batch.message_count", payloads),
    ];
}
