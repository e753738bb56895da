using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Keeps a token that is limited to some topics from all other topics.</summary>
internal sealed class TopicAccess(GossipNode node, ApiRefusals refusals)
{
    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        if (ApiCaller.TopicsOf(context) is not { } topics
            || context.GetEndpoint() is not RouteEndpoint route || Scopes.Of(route) == Scope.Open)
        {
            await next(context);
            return;
        }

        var rule = TopicRouteRules.Of(context) ?? throw Refuse(
            topics,
            $"{context.Request.Method} {context.Request.Path} needs a token for all topics.");
        await CheckAsync(context, rule, topics);
        var limit = new TopicLimit(
            topic => Allows(topics, topic), rule is TopicRule.List or TopicRule.InQuery);
        context.Features.Set(limit);
        await (rule == TopicRule.Metrics ? FilterAsync(context, next, limit) : next(context));
    }

    private static async Task FilterAsync(
        HttpContext context, RequestDelegate metrics, TopicLimit limit)
    {
        var body = context.Response.Body;
        using var all = new MemoryStream();
        context.Response.Body = all;
        try
        {
            await metrics(context);
        }
        finally
        {
            context.Response.Body = body;
        }

        await context.Response.WriteAsync(
            limit.FilterMetrics(Encoding.UTF8.GetString(all.ToArray())), context.RequestAborted);
    }

    private async Task CheckAsync(HttpContext context, TopicRule rule, IReadOnlyList<string> topics)
    {
        var query = context.Request.Query;
        switch (rule)
        {
            // The route sees only a list of those of the token's topics that match.
            case TopicRule.InPath when PatternParameter.InPath(context, node) is { } pattern:
                var matching = string.Join(
                    ',', topics.Where(t => pattern.Matches(new(t))).Order(StringComparer.Ordinal));
                context.Request.RouteValues["name"] = matching.Length > 0
                    ? matching
                    : throw Refuse(topics, "None of them matches the pattern.");
                break;
            case TopicRule.InPath when !Allows(topics, RequestParameters.TopicText(context)):
                throw Refuse(topics, "The request is for another topic.");
            case TopicRule.InQuery when query["topic"] is not [{ } topic] || !Allows(topics, topic):
                throw Refuse(topics, "Name one of them in the parameter topic.");

            // The search for the beginning of an id would list matches in other topics.
            case TopicRule.InQuery when ((string?)query["entry"])?.Split(':')[0] is { } digits
                && digits.Length < 2 * Hash.Bytes && digits.All(char.IsAsciiHexDigit):
                throw Refuse(topics, "Specify the full id of the entry, or its slot.");
            case TopicRule.OfEntry
                when EntryId.TryParse((string)context.Request.RouteValues["id"]!, out var id):
                var entry = await node.FindAsync(id, context.RequestAborted);
                var carried = await node.TopicsAsync(context.RequestAborted);
                if (!carried.Any(t => t.Id == entry?.Header.Topic && Allows(topics, t.Name.Value)))
                {
                    throw TopicLimit.UnknownEntry();
                }

                break;
        }
    }

    /// <summary>The dead letters of a topic's consumer groups count as part of it.</summary>
    private bool Allows(IReadOnlyList<string> topics, string topic) => topics.Contains(topic)
        || (TopicName.Refusal(topic) is null && GroupId.SourceOf(new(topic)) is { } source
            && topics.Any(name => node.Find(new(name))?.Id == source));

    private ApiException Refuse(IReadOnlyList<string> topics, string why) => refusals.Refuse(
        ApiLimit.Scope, StatusCodes.Status403Forbidden, "scope-missing",
        $"The token is limited to these topics: {string.Join(", ", topics)}. {why}");
}
