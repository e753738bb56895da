using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for named subscriptions: list, acknowledge, move and remove them.</summary>
internal sealed class SubscriptionRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        const string one = "/topics/{name}/subscriptions/{subscription}";
        routes.MapGet("/subscriptions", Json(AllAsync)).Needs(Scope.Read);
        routes.MapGet("/topics/{name}/subscriptions", Json(async context => Shape(
            await node.SubscriptionsAsync(
                RequestParameters.Topic(context), context.RequestAborted)))).Needs(Scope.Read);
        routes.MapPut(one, Json(PutAsync)).ReadsQuery("all").ReadsBody().Needs(Scope.Read);
        routes.MapDelete(one, Json(RemoveAsync)).Needs(Scope.Admin);
    }

    private async Task<SubscriptionsShape> AllAsync(HttpContext context)
    {
        var all = new List<SubscriptionStatus>();
        foreach (var topic in await node.TopicsAsync(context.RequestAborted))
        {
            all.AddRange(await node.SubscriptionsAsync(topic.Name, context.RequestAborted));
        }

        return Shape(all);
    }

    /// <summary>Acknowledges everything up to a position or an event, or goes back to it.</summary>
    private async Task<SubscriptionShape> PutAsync(HttpContext context)
    {
        var (topic, stop) = (RequestParameters.Topic(context), context.RequestAborted);
        ApiCaller.CheckConsumer(context);
        var asked = await RequestAsync(context);
        var subscription = await node.SubscribeAsync(
            topic, RequestParameters.LastSegment(context), asked?.Reader, stop);
        if (asked is { TakeOver: true })
        {
            subscription.TakeOver();
        }

        if (asked?.Position is { } cursor)
        {
            // The command names a whole entry only when it means that, also that of release 0.6.0.
            var isCommand = asked.Reader?.StartsWith("gossip ", StringComparison.Ordinal) == true;
            if (cursor.IsWholeEntry && cursor.Position > subscription.Position && !isCommand
                && await node.ReaderOf(topic).FindAsync(cursor.Position, stop)
                    is { PayloadCount: > 1 and var count })
            {
                RequestParameters.RequireAll(
                    context,
                    $"The position {cursor} acknowledges all {count} messages of that entry.",
                    "To acknowledge one, send the id of its event as a string, such as "
                    + $"\"{cursor}.0\".");
            }

            await (cursor.IsWholeEntry
                ? subscription.ResetAsync(cursor.Position, stop)
                : subscription.ResetAsync(cursor.Position, cursor.Index, stop));
        }

        return new(
            topic.Value, subscription.Name, subscription.Position,
            await subscription.LagAsync(stop), Payloads: subscription.AcknowledgedPayloads);
    }

    private async Task<SubscriptionShape> RemoveAsync(HttpContext context)
    {
        var topic = RequestParameters.Topic(context);
        var name = RequestParameters.LastSegment(context);
        var removed = (await node.SubscriptionsAsync(topic, context.RequestAborted))
            .FirstOrDefault(subscription => subscription.Name == name)
            ?? throw ApiException.Missing("subscription-unknown",
                $"Topic '{topic}' has no subscription '{name}' on this node. To list its "
                + "subscriptions, run: "
                + ShellCommand.Format("gossip subscription list", [topic.Value]));
        await node.UnsubscribeAsync(topic, name, context.RequestAborted);
        return Shape(removed);
    }

    internal static Task<SubscriptionRequestShape?> RequestAsync(HttpContext context) =>
        RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.SubscriptionRequestShape, "{\"position\":N}");

    private static SubscriptionsShape Shape(IEnumerable<SubscriptionStatus> all) => new([.. all
        .OrderBy(s => s.Topic.Value, StringComparer.Ordinal)
        .ThenBy(s => s.Name, StringComparer.Ordinal)
        .Select(Shape)]);

    public static SubscriptionShape Shape(SubscriptionStatus subscription) => new(
        subscription.Topic.Value, subscription.Name, subscription.Position, subscription.Lag,
        subscription.Reader?.Name, subscription.Reader?.Since.ToUnixTimeMilliseconds(),
        subscription.AcknowledgedPayloads,
        subscription.Reader?.BlockedAt is { } at ? new ReadPosition(at.Position, at.Index) : null)
    {
        Backlog = subscription.Backlog,
    };
}
