using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using static Gossip.Host.Api.JsonAnswer;

namespace Gossip.Host.Api;

/// <summary>
/// Routes for replicated entities: values under keys, and how any entity came to its state. A topic
/// takes keys from the first request for one.
/// </summary>
internal sealed class EntityRoutes(
    GossipNode node, GossipOptions options, ServerSentEventWriter pump)
{
    private readonly ConcurrentDictionary<TopicName, Task<IReplicatedEntities<KeyValue>>> _keys =
        new();

    public void Map(IEndpointRouteBuilder routes)
    {
        const string one = "/topics/{name}/keys/{key}";
        routes.MapGet(one, Json(context => AskAsync(context, new KeyValueCommand.Get())))
            .ReadsQuery("after").Needs(Scope.Read);
        routes.MapPut(one, Json(PutAsync)).ReadsQuery("after").ReadsBody().Needs(Scope.Publish);
        routes.MapDelete(one, Json(context => AskAsync(context, new KeyValueCommand.Delete())))
            .ReadsQuery("after").Needs(Scope.Publish);
        routes.MapGet("/topics/{name}/watch/{key}", WatchAsync).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/entities/{type}/{id}", Json(InspectAsync))
            .Needs(Scope.Read);
    }

    private async Task<KeyShape> PutAsync(HttpContext context)
    {
        var most = options.Sizes.PayloadBytesMax;
        var bytes = await RequestBody.ReadAsync(context.Request, most, context.RequestAborted)
            ?? throw ApiException.TooLarge("body-too-large", $"A value has at most {most} bytes.");
        try
        {
            var text = new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(bytes);
            return await AskAsync(context, new KeyValueCommand.Put(text));
        }
        catch (DecoderFallbackException)
        {
            throw ApiException.Invalid("body-invalid", "A value is text in UTF-8.");
        }
    }

    private async Task<KeyShape> AskAsync(HttpContext context, KeyValueCommand command)
    {
        var (topic, key) = (
            RequestParameters.Topic(context), RequestParameters.LastSegment(context));
        var keys = await KeysAsync(topic, context.RequestAborted);
        var (state, position) = await keys.AskAsync<EntityReply>(
            new(key, command) { WithPosition = true, After = After(context) },
            context.RequestAborted);
        return Shape(topic, key, (MultiValueRegister<string>)state) with
        {
            Position = position?.ToString(),
        };
    }

    private static Actors.Entities.EventId? After(HttpContext context)
    {
        try
        {
            return (string?)context.Request.Query["after"] is { } text
                ? Actors.Entities.EventId.Parse(text)
                : null;
        }
        catch (FormatException)
        {
            throw ApiException.Invalid("after-invalid", "after: the position in an answer.");
        }
    }

    /// <summary>Streams the value under a key, then each new one, as server-sent events.</summary>
    private async Task WatchAsync(HttpContext context)
    {
        var (topic, key) = (
            RequestParameters.Topic(context), RequestParameters.LastSegment(context));
        var keys = await KeysAsync(topic, context.RequestAborted);
        await pump.RunAsync(
            context, "from now on", stop => keys.WatchAsync<MultiValueRegister<string>>(key, stop),
            state => $"event: value\ndata: {ApiJson.Text(Shape(topic, key, state))}\n\n");
    }

    private async Task<EntityShape> InspectAsync(HttpContext context)
    {
        var (topic, type) = (
            RequestParameters.Topic(context), (string)context.Request.RouteValues["type"]!);
        if (type == KeyValue.Name)
        {
            await KeysAsync(topic, context.RequestAborted);
        }

        var report = await node.InspectEntityAsync(
            topic, type, RequestParameters.LastSegment(context), context.RequestAborted);
        return new(
            topic.Value, report.Type, report.Id, JsonNode.Parse(report.State)!, report.Changes,
            report.EventsDigest, report.StateDigest, report.Failure, report.NewerEvents,
            [.. report.Newest.Select(Shape)]);
    }

    /// <summary>Starts the keys of a topic once, and again after a failure.</summary>
    private async Task<IReplicatedEntities<KeyValue>> KeysAsync(
        TopicName topic, CancellationToken stop)
    {
        await TopicRoutes.TopicAsync(node, topic, stop);
        var started = new TaskCompletionSource<IReplicatedEntities<KeyValue>>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        var keys = _keys.GetOrAdd(topic, started.Task);
        if (keys == started.Task)
        {
            try
            {
                started.SetResult(await node.AttachEntitiesAsync(
                    topic, new KeyValue(), CancellationToken.None));
            }
#pragma warning disable CA1031 // Not swallowed: all who wait get it.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _keys.TryRemove(topic, out _);
                started.SetException(e);
            }
        }

        return await keys.WaitAsync(stop);
    }

    private static KeyShape Shape(
        TopicName topic, string key, MultiValueRegister<string> state) => new(
        topic.Value, key, state.Versions.LastOrDefault()?.Value,
        [.. state.Versions.SkipLast(1).Select(version => version.Value)]);

    private static EntityChangeShape Shape(ReportedChange change) => new(
        change.Id.ToString(), change.Author.ToString(), change.Time.ToUnixTimeMilliseconds(),
        EventsOf(change.Events), change.Concurrent);

    /// <summary>
    /// Events as JSON; as text when they are none, because anybody can write them.
    /// </summary>
    private static JsonNode EventsOf(string events)
    {
        try
        {
            return JsonNode.Parse(events) ?? JsonValue.Create(events);
        }
        catch (JsonException)
        {
            return JsonValue.Create(events);
        }
    }
}
