using Gossip.Actors;
using Gossip.Actors.Node.Deletion;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Keeps a token with the scope view from changing or creating anything on the routes that need the
/// scope read.
/// </summary>
internal sealed class ViewAccess(GossipNode node)
{
    private static readonly string[] EntityFolders =
        ["keys", "counters", "sets", "watch", "entities"];

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        var (scopes, method) = (ApiCaller.ScopesOf(context), context.Request.Method);
        if (!scopes.HasFlag(Scope.Read) && context.GetEndpoint() is RouteEndpoint route
            && Scopes.Of(route) == Scope.Read)
        {
            if (!HttpMethods.IsGet(method) && !HttpMethods.IsHead(method))
            {
                ApiCaller.CheckConsumer(context, "change a subscription or a consumer group");
            }

            if (await StartsHoldAsync(context, route))
            {
                ApiCaller.CheckConsumer(context, "start keys in an owned topic that has none yet");
            }
        }

        await next(context);
    }

    /// <summary>The first use of entities in an owned topic creates a retention hold.</summary>
    private async Task<bool> StartsHoldAsync(HttpContext context, RouteEndpoint route) =>
        route.RoutePattern.RawText?.Split('/') is ["", "topics", "{name}", var folder, ..]
        && EntityFolders.Contains(folder)
        && RequestParameters.Topic(context) is { IsPublic: false } topic
        && !(await node.StoredSubscriptionsAsync(topic, context.RequestAborted)).Any(
            hold => hold.Name.StartsWith(RetentionHolds.Prefix, StringComparison.Ordinal));
}
