using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that show and administer consumer groups.</summary>
internal sealed class GroupRoutes(GossipNode node)
{
    public const string One = "/topics/{name}/groups/{group}";

    private const int PageDefault = 100;
    private const int PageMax = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/groups", Json(_ => ListAsync(null))).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/groups", Json(context => ListAsync(TopicOf(context, node))))
            .Needs(Scope.Read);
        routes.MapGet(One, Json(context => Task.FromResult(GroupShape.Of(Find(context)))))
            .Needs(Scope.Read);
        routes.MapGet($"{One}/dead-letters", Json(DeadLettersAsync))
            .ReadsQuery("after", "limit")
            .Needs(Scope.Read);
        routes.MapPost($"{One}/retry", Json(RetryAsync)).Needs(Scope.Admin);
        routes.MapPost($"{One}/reset", Json(ResetAsync)).ReadsBody().Needs(Scope.Admin);
    }

    /// <summary>Reads the topic and the group from the path. The group need not exist.</summary>
    public static (string Topic, string Group) NameOf(HttpContext context, GossipNode node)
    {
        var topic = TopicOf(context, node);
        var group = (string)context.Request.RouteValues["group"]!;
        if (GroupId.SourceOf(new(topic)) is not null)
        {
            throw ApiException.Invalid(
                "topic-invalid", "A dead-letter topic cannot have consumer groups.");
        }

        return GroupId.IsName(group)
            ? (topic, group)
            : throw ApiException.Invalid("group-name",
                $"The name of a consumer group has 1 to {GroupId.NameLengthMax} ASCII letters, "
                + "digits, dots, hyphens and underscores.");
    }

    /// <summary>The library would join an unknown topic, which needs the scope admin.</summary>
    private static string TopicOf(HttpContext context, GossipNode node) =>
        node.GetTopic(RequestParameters.Topic(context)).Name.Value;

    private static StartAt StartOf(string? position) => position switch
    {
        "start" => StartAt.Beginning,
        "now" => StartAt.Now,
        not null when Cursor.TryParse(position, out var parsed) && parsed is { } cursor =>
            cursor.IsWholeEntry
                ? new StartAt.AtOffset(new(cursor.Position, 0))
                : StartAt.After(new(cursor.Position, cursor.Index)),
        _ => throw ApiException.Invalid("position-invalid",
            $"The position '{position}' is not start, now, a number or an event's id."),
    };

    private Task<GroupsShape> ListAsync(string? topic) => Task.FromResult(new GroupsShape(
    [
        .. node.Groups.List().Where(g => topic is null || g.Topic == topic).Select(GroupShape.Of),
    ]));

    private ConsumerGroupStatus Find(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        return node.Groups.Find(topic, group) ?? throw ApiException.Missing(
            "group-unknown", $"This node knows no consumer group '{group}' of topic '{topic}'.");
    }

    private async Task<PageShape> DeadLettersAsync(HttpContext context)
    {
        var group = Find(context);
        var after = (RequestParameters.After(context.Request.Query["after"]) ?? Cursor.Start).After;
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);

        // The topic of a new group may not exist yet.
        var entries = group.DeadLetters == 0
            ? []
            : await node.ReadAsync(
                new TopicName(group.DeadLetterTopic), after, limit, context.RequestAborted);
        return new(
            [
                .. entries.Where(e => !node.Groups.IsSentBack(group.Topic, group.Name, e.Entry))
                    .Select(ResponseMapper.Shape),
            ],
            entries.IsEmpty ? after : entries[^1].Position);
    }

    private async Task<SentBackShape> RetryAsync(HttpContext context)
    {
        var (topic, group) = NameOf(context, node);
        var result = await node.Groups.RetryDeadLettersAsync(topic, group, context.RequestAborted);
        return new(result.SentBack, result.Unavailable, result.HasMore);
    }

    private async Task<GroupShape> ResetAsync(HttpContext context)
    {
        var asked = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.GroupResetShape, "{\"position\":\"start\"}");
        var (topic, group) = NameOf(context, node);
        var start = StartOf(asked?.Position);
        if (asked is { Create: false })
        {
            // A group cannot be deleted, so a misspelled name must not create one.
            _ = Find(context);
        }

        if (start is StartAt.AtOffset(var offset))
        {
            // Refuses a position that the node has not reached.
            await node.ReadAsync(new TopicName(topic), offset.Position, 0, context.RequestAborted);
        }

        await node.Groups.ResetAsync(topic, group, start, context.RequestAborted);
        return GroupShape.Of(Find(context));
    }
}
