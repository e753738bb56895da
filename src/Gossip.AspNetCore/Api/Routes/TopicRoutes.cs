using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for topics and entries: join, publish, read, find, end and erase.</summary>
internal sealed class TopicRoutes(GossipNode node, GossipOptions options, Func<bool> isStopping)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/topics", Json(ListAsync)).Needs(Scope.Read);
        routes.MapGet("/closures", Json(ClosuresAsync)).Needs(Scope.Read);
        routes.MapGet("/topics/{name}", Json(async context => ResponseMapper.Shape(await TopicAsync(
            node, RequestParameters.Topic(context), context.RequestAborted)))).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/lanes", Json(async context => new LanesShape(
            [.. await node.LanesAsync(RequestParameters.Topic(context), context.RequestAborted)])))
            .Needs(Scope.Read);
        routes.MapPost("/topics/{name}/join", Json(JoinAsync))
            .ReadsQuery("public")
            .Needs(Scope.Admin);
        routes.MapPost("/topics/{name}/entries", PublishAsync)
            .ReadsBody()
            .ReadsQuery(
                PublishQuery.Acks, PublishQuery.AcksTimeout, PublishQuery.Key,
                PublishQuery.PartitionKey, PublishQuery.Subject, PublishQuery.MessageId,
                PublishQuery.TimeToLive, PublishQuery.Delay, PublishQuery.DelayKey)
            .Needs(Scope.Publish);
        new EntryPageRoute(node).Map(routes);
        routes.MapPost("/topics/{name}/end", Json(EndAsync)).Needs(Scope.Admin);
        routes.MapPost("/topics/{name}/skip", Json(SkipAsync))
            .ReadsQuery("slot")
            .Needs(Scope.Admin);
        routes.MapPost("/topics/{name}/erase", Json(EraseKeyAsync))
            .ReadsQuery(PublishQuery.PartitionKey, "force")
            .Needs(Scope.Admin);
        routes.MapGet("/entries/{id}", Json(FindAsync)).Needs(Scope.Read);
        routes.MapPost("/entries/{id}/erase", Json(EraseAsync)).ReadsQuery("force")
            .Needs(Scope.Admin);
    }

    private async Task<TopicsShape> ListAsync(HttpContext context)
    {
        var names = new DisplayNames(node);
        return new([.. (await node.TopicsAsync(context.RequestAborted))
            .OrderBy(topic => topic.Name.Value, StringComparer.Ordinal)
            .Select(topic => ResponseMapper.Shape(topic) with { Hidden = names.IsHidden(topic) })]);
    }

    private async Task<ClosuresShape> ClosuresAsync(HttpContext context) =>
        new([.. (await node.ClosedLogsAsync(context.RequestAborted))
            .OrderBy(c => c.Topic.Value, StringComparer.Ordinal)
            .ThenBy(c => c.Log)
            .ThenBy(c => c.Slot)
            .Select(ResponseMapper.Shape)]);

    private async Task<JoinShape> JoinAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var topic = RequestParameters.TopicRef(context, node);
        var isPublic = RequestParameters.Flag(context, "public");
        if (isPublic && !topic.Name.IsPublic)
        {
            throw ApiException.Invalid(
                "topic-invalid", $"'{topic.Name}' has an owner, so it cannot be joined as public.");
        }

        var isNew = await (isPublic
            ? node.JoinPublicAsync(topic.Name, context.RequestAborted)
            : node.JoinAsync(topic, context.RequestAborted));
        if (isNew)
        {
            new TopicWarning(node).Add(context, new(topic.Name.Label));
        }

        return new(topic.Name.Value, isNew, options.Sizes.PayloadBytesMax);
    }

    private async Task PublishAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var name = RequestParameters.Topic(context);
        var how = PublishQuery.Read(context.Request.Query) with
        {
            OnWarning = warning => AddWarning(context.Response, warning),
        };
        if (PathSegment.IsDotSegment(how.DelayKey))
        {
            AddWarning(context.Response,
                $"The delay key '{how.DelayKey}' cannot be used in a path. To cancel the message, "
                + "use gossip delayed cancel or POST /topics/TOPIC/cancel-delayed?id=KEY.");
        }

        var payloads = await PublishBody.ReadAsync(
            context.Request, options, context.RequestAborted);
        try
        {
            // Not cancelled with the request: a disconnect must not leave the commit undecided.
            var receipts = await node.PublishAsync(name, payloads, how, CancellationToken.None);
            await WriteAsync(
                context, StatusCodes.Status200OK, ResponseMapper.Shape(receipts, how.Acks));
        }
        catch (AcknowledgementException missing)
        {
            await WriteAsync(
                context, StatusCodes.Status504GatewayTimeout,
                ResponseMapper.Shape(missing, how.Acks));
        }
    }

    /// <summary>The messages of a batch often cause the same warning.</summary>
    private static void AddWarning(HttpResponse response, string warning)
    {
        if (!response.Headers[ApiNames.WarningHeader].Contains(warning))
        {
            response.Headers.Append(ApiNames.WarningHeader, warning);
        }
    }

    private async Task<EndShape> EndAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var name = RequestParameters.Topic(context);
        await node.EndLogAsync(name, CancellationToken.None);
        return new(name.Value, true);
    }

    private async Task<SkippedShape> SkipAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var name = RequestParameters.Topic(context);
        var slot = (string?)context.Request.Query["slot"] ?? "";
        await node.SkipEntriesAsync(name, slot, CancellationToken.None);
        return new(name.Value, slot, true);
    }

    private async Task<ErasedShape> EraseAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var (id, force) =
            ((string)context.Request.RouteValues["id"]!, RequestParameters.Flag(context, "force"));
        await (id.Contains(':', StringComparison.Ordinal)
            ? node.EraseAsync(id, force, CancellationToken.None)
            : node.EraseAsync(Id(context, " To erase in a topic, give a partition key."), force,
                CancellationToken.None));
        return new(id, true);
    }

    private async Task<KeyErasure> EraseKeyAsync(HttpContext context)
    {
        RefuseWhenStopping();
        var topic = RequestParameters.Topic(context);
        return context.Request.Query[PublishQuery.PartitionKey] is [{ Length: > 0 } key]
            ? await node.EraseAsync(
                topic.Value, key, RequestParameters.Flag(context, "force"), CancellationToken.None)
            : throw ApiException.Invalid(
                "query-invalid", $"Give one {PublishQuery.PartitionKey} that is not empty.");
    }

    private static EntryId Id(HttpContext context, string hint = "")
    {
        var text = (string)context.Request.RouteValues["id"]!;
        return EntryId.TryParse(text, out var id)
            ? id
            : throw ApiException.Invalid("entry-invalid",
                $"The entry id '{text}' is invalid. It must have {2 * Hash.Bytes} lowercase "
                + $"hexadecimal digits.{hint}");
    }

    private async Task<EntryShape> FindAsync(HttpContext context)
    {
        var id = Id(context);
        var entry = await node.FindAsync(id, context.RequestAborted)
            ?? throw ApiException.Missing("entry-unknown",
                $"This node does not have the entry {id}.");
        ClusterOnlyTopics.ThrowIfClusterOnly(node.NameOf(entry.Header.Topic));
        return ResponseMapper.Shape(entry, null);
    }

    public static async Task<TopicStatus> TopicAsync(
        GossipNode node, TopicName name, CancellationToken stop)
    {
        var id = node.GetTopic(name).Id;
        return (await node.TopicsAsync(stop)).First(topic => topic.Id == id);
    }

    private void RefuseWhenStopping()
    {
        if (isStopping())
        {
            throw new ApiException(
                StatusCodes.Status503ServiceUnavailable, GossipErrorCodes.Stopped,
                "This node is shutting down. Use another node, or try again after it has "
                + "restarted.");
        }
    }
}
