using System.Collections.Immutable;
using System.Diagnostics;

namespace Gossip.Actors.Api.Contracts;

/// <summary>
/// Spans of published and processed messages, by the semantic conventions of OpenTelemetry. The
/// context travels in the headers of a payload, as W3C Trace Context. Costs nothing while nobody
/// listens to the source.
/// </summary>
internal static class MessageTracing
{
    private const string Parent = Payload.TraceParent;
    private const string State = Payload.TraceState;
    private const string MessageId = "messaging.message.id";

    private static readonly ActivitySource Source = new(
        GossipNode.TraceSourceName, typeof(MessageTracing).Assembly.GetName().Version!.ToString(3));

    /// <summary>Baggage leaves room for the headers that a request or a schedule adds later.
    /// </summary>
    private static readonly PayloadListSize Reserve = new(Payloads: 0, Fields: 64, Bytes: 8192);

    /// <summary>Whether anybody listens.</summary>
    public static bool IsOn => Source.HasListeners();

    /// <summary>Marks a span as failed.</summary>
    public static void Fail(Activity? span, Exception failure) => span
        ?.SetStatus(ActivityStatusCode.Error, failure.Message)
        .SetTag("error.type", (failure as GossipException)?.Code ?? failure.GetType().FullName);

    /// <summary>Names the type and the partition key that all messages of a span share.</summary>
    public static void Describe(Activity? span, params ReadOnlySpan<Payload> payloads)
    {
        if (span is { IsAllDataRequested: true } && payloads.ToArray() is var all)
        {
            SetIfShared("messaging.gossip.message.type", MessageTypes.NameOf);
            SetIfShared("messaging.gossip.message.key", each => each.HeaderOf(Buckets.KeyHeader));

            void SetIfShared(string tag, Func<Payload, string?> valueOf)
            {
                if (all.Select(valueOf).Distinct().ToList() is [{ } value])
                {
                    span.SetTag(tag, value);
                }
            }
        }
    }

    /// <summary>Starts the span in which a message gets its context, to be published later.
    /// </summary>
    public static Activity? StartCreate(string topic) => Source.StartActivity(
        ActivityKind.Producer, tags: TagsOf("create", "create", topic, 1), name: $"create {topic}");

    /// <summary>
    /// Runs a publish call in a span, which is linked to the contexts that the messages already
    /// have. In the background, as for an outbox or a delay, it continues their trace.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="payloads">The messages.</param>
    /// <param name="publish">Publishes them, and passes each entry to <see cref="Stamp"/>.</param>
    /// <param name="idOf">Returns the id of the first message from the result.</param>
    public static async Task<T> PublishAsync<T>(
        TopicName topic, ImmutableArray<Payload> payloads, Func<Task<T>> publish,
        Func<T, string> idOf)
    {
        using var span = StartPublish(topic, payloads);
        Describe(span, payloads.AsSpan());
        try
        {
            var result = await publish().ConfigureAwait(false);
            if (span is { IsAllDataRequested: true } && payloads.Length == 1)
            {
                span.SetTag(MessageId, idOf(result));
            }

            return result;
        }
        catch (Exception e)
        {
            Fail(span, e);
            throw;
        }
    }

    /// <summary>
    /// Adds the current context to each payload that has none, because consumers can receive them
    /// separately. If they would not fit an entry then, they get no baggage. If that is not enough,
    /// only the first gets the context, or none.
    /// </summary>
    /// <param name="payloads">The payloads of one entry.</param>
    /// <param name="losesBaggage">Whether a payload lacks some of the current baggage.</param>
    public static ImmutableArray<Payload> Stamp(
        ImmutableArray<Payload> payloads, out bool losesBaggage)
    {
        losesBaggage = false;

        // A trace that is not sampled has no span of the publish. Its context must travel all the
        // same, or each consumer would begin a new trace and sample it.
        var span = IsOn ? Activity.Current : null;
        if (span is not { IdFormat: ActivityIdFormat.W3C, Id: { } id }
            || payloads.All(payload => ContextOf(payload) != default))
        {
            return payloads;
        }

        if (MessageBaggage.StateOf(span, out losesBaggage) is { } withBaggage)
        {
            var stamped = payloads.Select(payload => WithContext(payload, withBaggage));
            if (IfFits([.. stamped], Reserve) is { } complete)
            {
                return complete;
            }

            losesBaggage = true;
        }

        var state = MessageBaggage.RemoveFrom(span.TraceStateString);
        return IfFits([.. payloads.Select(payload => WithContext(payload, state))])
            ?? IfFits(payloads.SetItem(0, WithContext(payloads[0], state)))
            ?? payloads;

        Payload WithContext(Payload payload, string? traceState)
        {
            KeyValuePair<string, string>[] context =
                traceState is null ? [new(Parent, id)] : [new(Parent, id), new(State, traceState)];

            // An invalid context is replaced, together with its state.
            var others = payload.Headers.RemoveAll(header => header.Key is Parent or State);
            return ContextOf(payload) == default
                ? payload with { Headers = others.AddRange(context) }
                : payload;
        }

        static ImmutableArray<Payload>? IfFits(
            ImmutableArray<Payload> stamped, PayloadListSize reserve = default) =>
            reserve.With(stamped.AsSpan()).FitsEntry ? stamped : null;
    }

    /// <summary>
    /// Starts the span of a consumer that handles payloads; null when it is not sampled. It is
    /// linked to their contexts, and has the trace and the baggage that they have in common.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="payloads">The payloads that are handled together.</param>
    /// <param name="firstId">The id of the first message.</param>
    /// <param name="group">The name of the consumer group, if the consumer is one.</param>
    public static Activity? StartProcess(
        string topic, ImmutableArray<Payload> payloads, string firstId, string? group = null)
    {
        ActivityContext[] sent =
            [.. payloads.Select(ContextOf).Where(context => context != default).Distinct()];
        var span = Source.StartActivity(
            ActivityKind.Consumer, ChooseParent(sent),
            TagsOf("process", "process", topic, payloads.Length), LinksTo(sent),
            name: $"process {topic}");
        if (span is not null
            && payloads.Select(each => each.HeaderOf(State)).Distinct().ToList() is [{ } state])
        {
            MessageBaggage.Restore(span, state);
        }

        Describe(span, payloads.AsSpan());
        return span?.SetTag(MessageId, payloads.Length == 1 ? firstId : null)
            .SetTag("messaging.consumer.group.name", group);
    }

    /// <summary>Starts the span of a request, which lasts until its reply has arrived.</summary>
    public static Activity? StartRequest(string topic) => IsOn
        ? Source.StartActivity(
            ActivityKind.Client, tags: TagsOf("request", "send", topic, 1),
            name: $"request {topic}")
        : null;

    /// <summary>Links the span of a request to the span in which it was answered.</summary>
    public static void LinkReply(Activity? request, Payload reply)
    {
        if (request is not null && ContextOf(reply) is var context && context != default)
        {
            request.AddLink(new(context));
        }
    }

    private static Activity? StartPublish(TopicName topic, ImmutableArray<Payload> payloads)
    {
        ActivityContext[] created = [.. payloads.Select(ContextOf).Distinct()];
        var isInBackground = Activity.Current is null;

        // The node's upkeep of schedules belongs to no trace, and is not worth one of its own.
        if (isInBackground && CompanionTopics.SourceOfSchedules(topic) is not null)
        {
            return null;
        }

        // A message without a context gets that of this span, so it must not join another's trace.
        // Only then is the span a producer.
        var givesContext = created.Contains(default);
        return Source.StartActivity(
            givesContext ? ActivityKind.Producer : ActivityKind.Client,
            isInBackground && !givesContext ? ChooseParent(created) : default,
            TagsOf("publish", "send", topic.Value, payloads.Length), LinksTo(created),
            name: $"publish {topic}");
    }

    /// <summary>
    /// The messages of several traces have no common parent. A span without one begins a trace,
    /// however, which would be sampled although none of theirs is.
    /// </summary>
    private static ActivityContext ChooseParent(ActivityContext[] contexts) =>
        contexts.Any(context => context.TraceId != contexts[0].TraceId)
        && contexts.Any(context => context.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
            ? default
            : contexts.FirstOrDefault();

    private static IEnumerable<ActivityLink> LinksTo(ActivityContext[] contexts) =>
        contexts.Where(context => context != default).Select(context => new ActivityLink(context));

    private static ActivityContext ContextOf(Payload payload) =>
        payload.HeaderOf(Parent) is { } parent
        && ActivityContext.TryParse(
            parent, MessageBaggage.RemoveFrom(payload.HeaderOf(State)), isRemote: true,
            out var context)
            ? context
            : default;

    private static IEnumerable<KeyValuePair<string, object?>> TagsOf(
        string name, string type, string topic, int payloads)
    {
        yield return new("messaging.system", "gossip");
        yield return new("messaging.operation.name", name);
        yield return new("messaging.operation.type", type);
        yield return new("messaging.destination.name", topic);
        if (payloads != 1)
        {
            yield return new("messaging.batch.message_count", payloads);
        }
    }
}
