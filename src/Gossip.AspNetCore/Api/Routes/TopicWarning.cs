using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Adds a header to the response when a request names a public topic whose name is also the label
/// of an owned topic on this node. Commands print it.
/// </summary>
internal sealed class TopicWarning(GossipNode node)
{
    /// <summary>Checks the topic in the path or the query of every request.</summary>
    public Task Guard(HttpContext context, RequestDelegate next)
    {
        var text = context.Request.RouteValues.ContainsKey("name")
            ? RequestParameters.TopicText(context)
            : (string?)context.Request.Query["topic"];
        if (text is not null && TopicName.Refusal(text) is null)
        {
            Add(context, new(text));
        }

        return next(context);
    }

    /// <summary>Checks a name that is in the body, or that the request made ambiguous.</summary>
    public void Add(HttpContext context, TopicName name)
    {
        if (node.AmbiguityOf(name) is { } warning)
        {
            context.Response.Headers[ApiNames.WarningHeader] = warning;
        }
    }
}
