using Gossip.Actors;
using Gossip.Actors.Features.Delayed;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that list and cancel the delayed messages of a topic.</summary>
internal sealed class DelayedRoutes(GossipNode node)
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/topics/{name}/delayed", Json(ListAsync))
            .ReadsQuery("after-id", "limit")
            .Needs(Scope.Read);
        routes.MapDelete("/topics/{name}/delayed/{id}", Json(CancelByPathAsync))
            .Needs(Scope.Publish);
        routes.MapPost("/topics/{name}/cancel-delayed", Json(CancelByQueryAsync))
            .ReadsQuery("id")
            .Needs(Scope.Publish);
    }

    /// <summary>A row has no author yet, and this node is one of those that may publish it.
    /// </summary>
    private DelayedMessageShape Shape(WaitingMessage message) => new(
        message.Name, message.DueAt, $"{message.Author ?? node.Did}", message.Subject,
        message.Bytes, message.TypeName, message.PartitionKey, message.IsInOutbox);

    private async Task<DelayedPageShape> ListAsync(HttpContext context)
    {
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var topic = node.GetTopic(RequestParameters.Topic(context));
        var (after, stop) = ((string?)context.Request.Query["after-id"], context.RequestAborted);
        var recurring = await node.DelayedMessages.Recurring.ListAsync(topic.Id, stop);
        var rows = await node.DelayedMessages.ListRowsAsync(topic, stop);
        var waiting = await node.DelayedMessages.ReadWaitingAsync(topic.Name, rows, stop);
        var found = waiting.List(after, limit + 1);
        var next = found.Count > limit ? found[limit - 1].Name : null;
        return new([.. found.Take(limit).Select(Shape)], next, (int)waiting.Count())
        {
            Recurring = string.IsNullOrEmpty(after) ? [.. recurring.Select(RecurringShape.Of)] : [],
        };
    }

    private Task<CancellationShape> CancelByPathAsync(HttpContext context) =>
        CancelAsync(context, RequestParameters.LastSegment(context));

    /// <summary>Unlike a path, a query can carry every delay key.</summary>
    private Task<CancellationShape> CancelByQueryAsync(HttpContext context) =>
        CancelAsync(context, RequestParameters.IdIn(context));

    private async Task<CancellationShape> CancelAsync(HttpContext context, string id)
    {
        // Unlike the library, a request must not make the node join the topic.
        var topic = node.GetTopic(RequestParameters.Topic(context));
        return new(id, await node.CancelDelayedAsync(topic.Name.Value, id, CancellationToken.None));
    }
}
