using System.Collections.Frozen;

namespace Gossip.AspNetCore.Api;

/// <summary>How a route is kept to the topics of a token.</summary>
internal enum TopicRule
{
    /// <summary>The route uses only the topic in the route value name.</summary>
    InPath,

    /// <summary>The query must name a topic, and the answer is checked too.</summary>
    InQuery,

    /// <summary>The route uses only the entry in the route value id.</summary>
    OfEntry,

    /// <summary>Its JSON is a list that <see cref="Contracts.TopicLimit"/> filters.</summary>
    List,

    /// <summary>Its answer is metrics, which are filtered by their label topic.</summary>
    Metrics,

    /// <summary>The route filters its own answer, or says nothing about topics.</summary>
    ByRoute,
}

/// <summary>
/// The routes that a token may use if it is limited to topics. Any other route is refused, so a new
/// one stays closed until somebody has checked what it reveals and has listed it here.
/// </summary>
internal static class TopicRouteRules
{
    private const string Topic = "/topics/{name}";
    private const string Group = $"{Topic}/groups/{{group}}";
    private const string Letter = $"{Group}/dead-letters/{{message}}";
    private const string Latest = $"{Topic}/latest";
    private const string LatestValue = $"{Latest}/values/{{key}}";

    private static readonly (TopicRule Rule, string Method, string[] Patterns)[] Table =
    [
        (TopicRule.InPath, "GET",
        [
            Topic, $"{Topic}/lanes", $"{Topic}/policy", $"{Topic}/entries", $"{Topic}/stream",
            $"{Topic}/subscriptions", $"{Topic}/groups", Group, $"{Group}/dead-letters",
            $"{Topic}/keys/{{key}}", $"{Topic}/counters/{{key}}", $"{Topic}/sets/{{key}}",
            $"{Topic}/watch/{{key}}", $"{Topic}/entities/{{type}}/{{id}}",
            $"{Topic}/keys", $"{Topic}/counters", $"{Topic}/sets", $"{Topic}/delayed",
            $"{Topic}/withdrawn", $"{Topic}/causality", $"{Group}/failing",
        ]),
        (TopicRule.InPath, "POST",
        [
            $"{Topic}/entries", $"{Topic}/counters/{{key}}", $"{Topic}/sets/{{key}}",
            $"{Topic}/requests", $"{Topic}/cancel-delayed",
            $"{Group}/fetch", $"{Group}/acknowledge", $"{Group}/reject", $"{Group}/release",
            $"{Group}/extend", $"{Group}/leave", $"{Group}/retry", $"{Group}/reset",
            $"{Group}/discard", $"{Letter}/retry", $"{Letter}/discard",
            $"{Group}/failing/retry-now", $"{Group}/failing/give-up",
            $"{Group}/pause", $"{Group}/resume",
            $"{Topic}/join", $"{Topic}/end", $"{Topic}/skip", $"{Topic}/actors/{{actor}}/resume",
        ]),
        (TopicRule.InPath, "PUT",
            [$"{Topic}/keys/{{key}}", $"{Topic}/subscriptions/{{subscription}}"]),
        (TopicRule.InPath, "DELETE",
            [$"{Topic}/keys/{{key}}", $"{Topic}/subscriptions/{{subscription}}", Group]),
        (TopicRule.InPath, "GET",
        [
            $"/dashboard{Topic}/messages", $"/dashboard{Topic}/messages/{{at}}",
            $"/dashboard{Group}/dead-letters",
        ]),
        (TopicRule.InPath, "GET", [Latest, $"{Latest}/values", LatestValue, $"{Latest}/watch"]),
        (TopicRule.InPath, "POST", [$"{Latest}/values"]),
        (TopicRule.InPath, "PUT", [LatestValue]),
        (TopicRule.InPath, "DELETE", [LatestValue, $"{Topic}/delayed/{{id}}"]),
        (TopicRule.InQuery, "GET", ["/trace", "/diagnosis", "/missing"]),
        (TopicRule.OfEntry, "GET", ["/entries/{id}"]),
        (TopicRule.List, "GET",
        [
            "/topics", "/closures", "/subscriptions", "/groups", "/actors", "/checkpoints",
            "/names",
        ]),
        (TopicRule.Metrics, "GET", ["/metrics"]),
        (TopicRule.ByRoute, "GET", ["/version", "/events", "/topic-changes", "/dashboard/stream"]),
        (TopicRule.ByRoute, "GET", ["/find", "/search"]),
    ];

    /// <summary>The rules by route, such as <c>GET /topics</c>.</summary>
    public static FrozenDictionary<string, TopicRule> All { get; } = (
        from row in Table
        from pattern in row.Patterns
        select KeyValuePair.Create($"{row.Method} {pattern}", row.Rule)).ToFrozenDictionary();

    /// <summary>Returns null if the request's route is closed to such tokens.</summary>
    public static TopicRule? Of(HttpContext context) =>
        context.GetEndpoint() is RouteEndpoint route
        && All.TryGetValue($"{context.Request.Method} {route.RoutePattern.RawText}", out var rule)
            ? rule
            : null;
}
