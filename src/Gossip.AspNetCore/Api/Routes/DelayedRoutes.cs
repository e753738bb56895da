using Gossip.Actors;
using Gossip.Actors.Delayed;
using Gossip.Actors.Packages;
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

    /// <summary>A row has no author yet, and this node is one of those that may publish it.
    /// </summary>
    private DelayedMessageShape Shape(OutboxTimer row) => new(
        row.Name, row.DueAt!.Value.ToUnixTimeMilliseconds(), $"{node.Did}", row.Subject, row.Bytes);

    private async Task<DelayedPageShape> ListAsync(HttpContext context)
    {
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var topic = node.GetTopic(RequestParameters.Topic(context));
        var (after, stop) = ((string?)context.Request.Query["after-id"], context.RequestAborted);
        var recurring = await node.DelayedMessages.Recurring.ListAsync(topic.Id, stop);
        var rows = (await node.DelayedMessages.ListRowsAsync(topic, stop))
            .ToLookup(row => row.Name, StringComparer.Ordinal);
        var count = limit + 1 + recurring.Count + rows.Count;
        var stored = await node.DelayedMessages.ListAsync(topic, after, count, stop);

        // A schedule with the name of a row is older than that, and is about to be deleted.
        DelayedMessageShape[] found =
        [
            .. stored.Where(each => !each.IsRecurring && !rows.Contains(each.Name)).Select(Shape)
                .Concat(rows.SelectMany(all => all).Where(row => row.DueAt is not null)
                    .Where(row => string.CompareOrdinal(row.Name, after) > 0).Select(Shape))
                .OrderBy(message => message.MessageId, StringComparer.Ordinal).Take(limit + 1),
        ];
        var next = found.Length > limit ? found[limit - 1].MessageId : null;
        return new([.. found.Take(limit)], next)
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
