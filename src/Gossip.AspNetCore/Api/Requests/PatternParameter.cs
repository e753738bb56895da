using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Reads a topic pattern, on the routes that accept one in place of a topic.</summary>
internal static class PatternParameter
{
    public static IEndpointConventionBuilder AcceptsPattern(
        this IEndpointConventionBuilder route) => route.WithMetadata(new Accepted());

    /// <summary>Returns null if the path names one topic, or the route needs one.</summary>
    /// <exception cref="ApiException">topic-invalid.</exception>
    public static TopicPattern? InPath(HttpContext context, GossipNode node) =>
        context.GetEndpoint()?.Metadata.GetMetadata<Accepted>() is null
            ? null
            : Parse(RequestParameters.TopicText(context), node);

    /// <summary>Returns null if the text is meant as the name of one topic.</summary>
    /// <exception cref="ApiException">topic-invalid.</exception>
    public static TopicPattern? Parse(string text, GossipNode node)
    {
        try
        {
            return node.PatternOf(text);
        }
        catch (ArgumentException e)
        {
            throw ApiException.Invalid("topic-invalid", e.Message);
        }
    }

    private sealed record Accepted;
}
