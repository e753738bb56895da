using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Replaces a label in the path by the full name of its owned topic, if no other topic on this node
/// has that label or name. It runs before authorization, which must judge the real topic. A forced
/// deletion needs the full name: repeated for a public topic, it would hit the owned one.
/// </summary>
internal sealed class LabelResolver(GossipNode node)
{
    public Task Guard(HttpContext context, RequestDelegate next)
    {
        var values = context.Request.RouteValues;
        if (values.ContainsKey("name")
            && (string?)context.Request.Query["force"] is null or "false"
            && (string?)context.Request.Query["public"] is null or "false"
            && RequestParameters.TopicText(context) is var text && TopicName.Refusal(text) is null
            && node.ResolveLabel(new(text)) is { } topic)
        {
            values["name"] = topic.Value;
        }

        return next(context);
    }
}
