using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that show and administer consumer groups.</summary>
internal sealed class GroupRoutes(GossipNode node, TimeProvider time)
{
    public const string One = "/topics/{name}/groups/{group}";

    private const string Letter = One + "/dead-letters/{message}";
    private const int PageDefault = 100;
    private const int PageMax = 1000;
    private const int FailingMax = 10_000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/groups", Json(context => ListAsync(context, _ => true))).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/groups", Json(ListOfTopicsAsync))
            .AcceptsPattern()
            .Needs(Scope.Read);
        routes.MapGet(One, Json(context => ShapeAsync(context, Find(context))))
            .Needs(Scope.Read);
        routes.MapGet($"{One}/dead-letters", Json(DeadLettersAsync))
            .ReadsQuery("after", "limit")
            .Needs(Scope.Read);
        routes.MapGet($"{One}/failing", Json(FailingAsync)).ReadsQuery("limit").Needs(Scope.Read);

        // In the path, the id .. would lead a client to the route that retries all dead letters.
        routes.MapPost($"{One}/failing/retry-now", Json(context => DecideAsync(context, false)))
            .ReadsQuery("id")
            .Needs(Scope.Admin);
        routes.MapPost($"{One}/failing/give-up", Json(context => DecideAsync(context, true)))
            .ReadsQuery("id")
            .Needs(Scope.Admin);
        routes.MapPost($"{One}/pause", Json(context => PauseAsync(context, true)))
            .ReadsQuery("worker")
            .Needs(Scope.Admin);
        routes.MapPost($"{One}/resume", Json(context => PauseAsync(context, false)))
            .ReadsQuery("worker")
            .Needs(Scope.Admin);
        routes.MapPost($"{One}/retry", Json(RetryAsync)).Needs(Scope.Admin);
        routes.MapPost($"{One}/discard", Json(DiscardAsync)).ReadsQuery("all").Needs(Scope.Admin);
        routes.MapPost($"{Letter}/retry", Json(RetryOneAsync)).Needs(Scope.Admin);
        routes.MapPost($"{Letter}/discard", Json(DiscardOneAsync)).Needs(Scope.Admin);
        routes.MapPost($"{One}/reset", Json(ResetAsync)).ReadsBody().Needs(Scope.Admin);
    }

    /// <summary>Reads the topic and the group from the path. The group need not exist.</summary>
    public static (string Topic, string Group) NameOf(HttpContext context, GossipNode node)
    {
        var topic = TopicOf(context, node);
        var group = (string)context.Request.RouteValues["group"]!;
        if (!TopicPattern.IsPattern(topic) && CompanionTopics.SourceOf(new(topic)) is not null)
        {
            throw ApiException.Invalid(
                "topic-invalid",
                "A topic of dead letters or delayed messages cannot have consumer groups.");
        }

        return GroupId.IsName(group)
            ? (topic, group)
            : throw ApiException.Invalid("group-name",
                $"The name of a consumer group has 1 to {GroupId.NameLengthMax} ASCII letters, "
                + "digits, dots, hyphens and underscores.");
    }

    /// <summary>Tests the names of topics against one name or a pattern.</summary>
    public static Func<string, bool> Selection(string topic, GossipNode node) =>
        node.PatternOf(topic) is { } pattern
            ? name => pattern.Matches(new(name))
            : name => name == topic;

    /// <summary>The library would join an unknown topic, which needs the scope admin.</summary>
    private static string TopicOf(HttpContext context, GossipNode node) =>
        PatternParameter.InPath(context, node)?.ToString()
        ?? node.GetTopic(RequestParameters.Topic(context)).Name.Value;

    private static string MessageOf(HttpContext context) =>
        (string)context.Request.RouteValues["message"]!;

    private Task<GroupsShape> ListOfTopicsAsync(HttpContext context) =>
        ListAsync(context, Selection(TopicOf(context, node), node));

    private async Task<GroupsShape> ListAsync(HttpContext context, Func<string, bool> selects) =>
        new(await Task.WhenAll(node.Groups.List()
            .Where(group => selects(group.Topic))
            .Select(group => ShapeAsync(context, group))));

    private async Task<GroupShape> ShapeAsync(HttpContext context, ConsumerGroupStatus group) =>
        GroupShape.Of(await node.Groups.WithBacklogAsync(group, context.RequestAborted));

    private ConsumerGroupStatus Find(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        return node.Groups.Find(topic, group) ?? throw ApiException.Missing(
            "group-unknown", $"This node knows no consumer group '{group}' of topic '{topic}'.");
    }

    private async Task<FailingMessagesShape> FailingAsync(HttpContext context)
    {
        var group = Find(context);
        var messages = await node.Groups
            .ReadFailingMessagesAsync(group.Topic, group.Name, context.RequestAborted)
            .Take(RequestParameters.Limit(context, PageDefault, FailingMax))
            .Select(FailingMessageShape.Of)
            .ToArrayAsync(context.RequestAborted);
        return new(messages, Math.Max(messages.Length, group.FailingMessages));
    }

    private async Task<DecisionShape> DecideAsync(HttpContext context, bool givesUp)
    {
        var (topic, group) = NameOf(context, node);
        var (id, stop) = (RequestParameters.IdIn(context), context.RequestAborted);
        var isDone = await (givesUp
            ? node.Groups.GiveUpFailingMessageAsync(topic, group, id, stop)
            : node.Groups.RetryFailingMessageAsync(topic, group, id, stop));
        return new(Pending: !isDone, WorkersUnknown: node.Groups.KnowsWorkers ? null : true);
    }

    private async Task<GroupShape> PauseAsync(HttpContext context, bool pauses)
    {
        var (topic, group) = NameOf(context, node);

        // An empty name, as from an unset variable of a script, must not mean the whole group.
        var worker = context.Request.Query.TryGetValue("worker", out var name) ? $"{name}" : null;
        var isDone = await (pauses
            ? node.Groups.PauseAsync(topic, group, worker, context.RequestAborted)
            : node.Groups.ResumeAsync(topic, group, worker, context.RequestAborted));
        return await ShapeAsync(context, Find(context)) with { Pending = !isDone };
    }

    private async Task<PageShape> DeadLettersAsync(HttpContext context)
    {
        var group = Find(context);
        var after = RequestParameters.After(context.Request.Query["after"])?.After ?? 0;
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var stop = context.RequestAborted;
        var open = (await node.Groups.FindDeadLettersAsync(group.Topic, group.Name, stop))
            .Select(failed => failed.Position).Where(position => position > after).ToHashSet();
        var entries = open.Count == 0
            ? []
            : await node.ReadAsync(
                new TopicName(group.DeadLetterTopic), open.Min() - 1, limit, stop);
        return new(
            [.. entries.Where(entry => open.Contains(entry.Position)).Select(ResponseMapper.Shape)],
            entries.IsEmpty ? after : entries[^1].Position);
    }

    private async Task<SentBackShape> RetryAsync(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        return SentBackShape.Of(
            await node.Groups.RetryDeadLettersAsync(topic, group, context.RequestAborted));
    }

    private async Task<SentBackShape> RetryOneAsync(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        return SentBackShape.Of(await node.Groups.RetryDeadLetterAsync(
            topic, group, MessageOf(context), context.RequestAborted));
    }

    /// <summary>A client that resolves the id .. also sends this path, but without all=true.
    /// </summary>
    private async Task<DiscardedShape> DiscardAsync(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        RequestParameters.RequireAll(
            context, "This route discards all dead letters of the group.",
            "To discard one, use dead-letters/ID/discard.");
        return new(await node.Groups.DiscardDeadLettersAsync(topic, group, context.RequestAborted));
    }

    private async Task<DiscardedShape> DiscardOneAsync(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        await node.Groups.DiscardDeadLetterAsync(
            topic, group, MessageOf(context), context.RequestAborted);
        return new(1);
    }

    private async Task<GroupShape> ResetAsync(HttpContext context)
    {
        var asked = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.GroupResetShape, "{\"position\":\"start\"}") ?? new();
        var (topic, group) = NameOf(context, node);
        var start = GroupStartBody.Read(new(asked.Position, asked.Since, asked.Last), time);
        if (!asked.Create)
        {
            // A misspelled name must not create a group.
            _ = Find(context);
        }

        await GroupStartBody.CheckAsync(start, node, topic, context.RequestAborted);
        await node.Groups.ResetAsync(topic, group, start, context.RequestAborted);
        return await ShapeAsync(context, Find(context));
    }
}
