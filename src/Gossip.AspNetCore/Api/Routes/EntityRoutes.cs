using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Routes for values, counters and sets under keys, and for how any entity came to its state.
/// </summary>
internal sealed class EntityRoutes(
    GossipNode node, BuiltInEntities builtIn, GossipOptions options, ServerSentEventWriter pump)
{
    private static readonly MultiValueRegister<string> NoValue = MultiValueRegister.Empty<string>();

    public void Map(IEndpointRouteBuilder routes)
    {
        new KeyListRoutes(node, builtIn).Map(routes);
        const string one = "/topics/{name}/keys/{key}";
        routes.MapGet(one, Json(context => AskAsync(context, new KeyValueCommand.Get())))
            .ReadsQuery("after").Needs(Scope.Read);
        routes.MapPut(one, Json(PutAsync)).ReadsQuery("after").ReadsBody().Needs(Scope.Publish);
        routes.MapDelete(one, Json(context => AskAsync(context, new KeyValueCommand.Delete())))
            .ReadsQuery("after").Needs(Scope.Publish);
        const string counter = "/topics/{name}/counters/{key}", set = "/topics/{name}/sets/{key}";
        routes.MapGet(counter, Json(context => CountAsync(context, 0, null)))
            .ReadsQuery("after").Needs(Scope.Read);
        routes.MapPost(counter, Json(AddAsync))
            .ReadsQuery("after").ReadsBody().Needs(Scope.Publish);
        routes.MapGet(set, Json(context => SetAsync(context, new([], []))))
            .ReadsQuery("after").Needs(Scope.Read);
        routes.MapPost(set, Json(ChangeSetAsync))
            .ReadsQuery("after").ReadsBody().Needs(Scope.Publish);
        routes.MapGet("/topics/{name}/watch/{key}", WatchAsync).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/entities/{type}/{id}", Json(InspectAsync))
            .Needs(Scope.Read);
    }

    private async Task<KeyShape> PutAsync(HttpContext context)
    {
        var most = options.Sizes.PayloadBytesMax;
        var bytes = await RequestBody.ReadAsync(context.Request, most, context.RequestAborted)
            ?? throw ApiException.TooLarge("body-too-large",
                $"A value can have at most {most} bytes.");
        try
        {
            var text = new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(bytes);
            return await AskAsync(context, new KeyValueCommand.Put(text));
        }
        catch (DecoderFallbackException)
        {
            throw ApiException.Invalid("body-invalid", "A value must be valid UTF-8 text.");
        }
    }

    private async Task<KeyShape> AskAsync(HttpContext context, KeyValueCommand command)
    {
        var (topic, key, state, position) =
            await AskAsync<KeyValue>(context, command, NoValue);
        return Shape(topic, key, (MultiValueRegister<string>)state) with { Position = position };
    }

    private async Task<CounterShape> AddAsync(HttpContext context)
    {
        const string example = "{\"add\":1}";
        return await RequestBody.ReadJsonAsync(context, ApiJson.Shared.CounterChangeShape, example)
            is ({ } number, var commandId)
            ? await CountAsync(context, number, commandId)
            : throw ApiException.Invalid("body-invalid",
                $"The request body must give the amount to add, for example {example}.");
    }

    private async Task<CounterShape> CountAsync(HttpContext context, long add, string? commandId)
    {
        var (topic, key, state, position) = await AskAsync<KeyCounter>(
            context, add, default(Actors.Entities.Counter), commandId);
        return new(topic.Value, key, ((Actors.Entities.Counter)state).Sum, position);
    }

    private async Task<SetShape> ChangeSetAsync(HttpContext context)
    {
        const string example = "{\"add\":[TEXT],\"remove\":[TEXT]}";
        var body = await RequestBody.ReadJsonAsync(context, ApiJson.Shared.SetChangeShape, example);
        var change = new KeySet.Change([.. body?.Add ?? []], [.. body?.Remove ?? []]);
        return body is null || change.Add.Concat(change.Remove).Contains(null)
            ? throw ApiException.Invalid("body-invalid",
                $"The elements of a set must be strings, for example {example}.")
            : await SetAsync(context, change);
    }

    private async Task<SetShape> SetAsync(HttpContext context, KeySet.Change change)
    {
        var (topic, key, state, position) =
            await AskAsync<KeySet>(context, change, ObservedRemoveSet.Empty<string>());
        return new(topic.Value, key, [.. ((ObservedRemoveSet<string>)state).Elements], position);
    }

    private async Task<(TopicName Topic, string Key, object State, string? Position)> AskAsync<T>(
        HttpContext context, object command, object empty, string? commandId = null)
        where T : ReplicatedEntity, new()
    {
        var (topic, key) = (
            RequestParameters.Topic(context), RequestParameters.LastSegment(context));
        if (After(context) is null && await builtIn.IsUnusedForAsync(context, topic))
        {
            return (topic, key, empty, null);
        }

        var entities = await builtIn.GetAsync<T>(topic, context.RequestAborted);
        node.ThrowIfActorsAreStarting(topic);
        var asked = new EntityCommand(key, command) { CommandId = commandId, WithPosition = true };
        var (state, position) = await entities.AskAsync<EntityReply>(
            asked with { After = After(context) }, context.RequestAborted);
        return (topic, key, state, position?.ToString());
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
            throw ApiException.Invalid("after-invalid",
                "The parameter after must be a position from an earlier response.");
        }
    }

    /// <summary>Streams the value under a key, then each new one, as server-sent events.</summary>
    private async Task WatchAsync(HttpContext context)
    {
        var (topic, key) = (
            RequestParameters.Topic(context), RequestParameters.LastSegment(context));
        var isUnused = await builtIn.IsUnusedForAsync(context, topic);
        var keys =
            isUnused ? null : await builtIn.GetAsync<KeyValue>(topic, context.RequestAborted);
        await pump.RunAsync(
            context, "from now on", ValuesAsync,
            state => $"event: value\ndata: {ApiJson.Text(Shape(topic, key, state))}\n\n");

        async IAsyncEnumerable<MultiValueRegister<string>> ValuesAsync(
            [EnumeratorCancellation] CancellationToken stop)
        {
            if (keys is null)
            {
                yield return NoValue;
                for (var seen = node.NewestOf(topic);
                    await builtIn.IsUnusedForAsync(context, topic);
                    seen = node.NewestOf(topic))
                {
                    await node.ReaderOf(topic).WaitBeyondAsync(seen, stop);
                }

                keys = await builtIn.GetAsync<KeyValue>(topic, stop);
            }

            await foreach (var state in keys.WatchAsync<MultiValueRegister<string>>(key, stop)
                .SkipWhile(state => isUnused && state.Versions.IsEmpty))
            {
                yield return state;
            }
        }
    }

    private async Task<EntityShape> InspectAsync(HttpContext context)
    {
        var (topic, type) = (
            RequestParameters.Topic(context), (string)context.Request.RouteValues["type"]!);
        if (!await builtIn.IsUnusedForAsync(context, topic))
        {
            await builtIn.StartAsync(topic, type, context.RequestAborted);
        }

        var report = await node.InspectEntityAsync(
            topic, type, RequestParameters.LastSegment(context), context.RequestAborted);
        return new(
            topic.Value, report.Type, report.Id, JsonNode.Parse(report.State)!, report.Changes,
            report.EventsDigest, report.StateDigest, report.Failure, report.NewerEvents,
            [.. report.Newest.Select(Shape)]);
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
