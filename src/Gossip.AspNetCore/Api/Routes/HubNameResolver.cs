using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Replaces <c>label@hub</c> in the path by the full name of that topic.</summary>
internal sealed class HubNameResolver(GossipNode node)
{
    /// <summary>Runs before authorization, which must judge the real topic.</summary>
    public Task ResolveJoined(HttpContext context, RequestDelegate next)
    {
        if (LabelIn(context) is { } label && node.HubTopics.FindAll(label) is [var topic])
        {
            context.Request.RouteValues["name"] = topic.Value;
        }

        return next(context);
    }

    /// <summary>
    /// Runs after authorization, because it says why a topic is missing, or creates it.
    /// </summary>
    public Task ResolveMissing(HttpContext context, RequestDelegate next) =>
        LabelIn(context) is null ? next(context) : UseAsync(context, next);

    private static string? LabelIn(HttpContext context) =>
        context.Request.RouteValues.ContainsKey("name")
            ? FleetTopics.LabelOf(RequestParameters.TopicText(context))?.Value
            : null;

    private async Task UseAsync(HttpContext context, RequestDelegate next)
    {
        var topic = node.Resolve(RequestParameters.TopicText(context));

        // Readers use POST and PUT too, and must not be able to add topics to all sites.
        if (context.Request.Method is "POST" or "PUT"
            && Scopes.Of(context.GetEndpoint()!) is Scope.Publish or Scope.Admin)
        {
            await node.UseAsync(topic, context.RequestAborted);
        }

        context.Request.RouteValues["name"] = topic.Name.Value;
        await next(context);
    }
}
