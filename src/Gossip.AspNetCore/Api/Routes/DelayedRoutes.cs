using Gossip.Actors;
using Gossip.Actors.Delayed;
using Gossip.Actors.Protocol;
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

    private static DelayedMessageShape Shape(Schedule schedule)
    {
        var message = schedule.Message;
        return new(
            schedule.Name, schedule.DueAt?.ToUnixTimeMilliseconds() ?? 0, schedule.Author,
            message.HeaderOf(Payload.SubjectHeader), message.Data.Length);
    }

    private async Task<DelayedPageShape> ListAsync(HttpContext context)
    {
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var topic = node.GetTopic(RequestParameters.Topic(context));
        var (after, stop) = ((string?)context.Request.Query["after-id"], context.RequestAborted);
        var recurring = await node.DelayedMessages.Recurring.ListAsync(topic.Id, stop);
        var stored =
            await node.DelayedMessages.ListAsync(topic, after, limit + 1 + recurring.Count, stop);
        var found = Array.FindAll(stored, schedule => !schedule.IsRecurring);
        return new(
            [.. found.Take(limit).Select(Shape)],
            found.Length > limit ? found[limit - 1].Name : null)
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
