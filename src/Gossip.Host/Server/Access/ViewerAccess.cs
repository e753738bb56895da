using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Server;

/// <summary>
/// Refuses the routes that the viewer of a database would answer with its own state, or could not
/// carry out. A new route is refused until it is listed here.
/// </summary>
/// <param name="secret">If it is not null, all routes but the open ones need it as a token.</param>
internal sealed class ViewerAccess(string? secret)
{
    private const string Topic = "/topics/{name}";
    private const string Delayed = Topic + "/delayed";

    private static readonly string[] Reads =
    [
        "/", "/version", "/names", "/topics", Topic, $"{Topic}/entries", "/entries/{id}", Delayed,
        "/groups", $"{Topic}/groups", "/find", "/search",
    ];

    /// <summary>Every read of a route that begins with one of these is admitted.</summary>
    private static readonly string[] ReadPrefixes = ["/dashboard/", GroupRoutes.One];

    private static readonly string[] Decisions =
    [
        "retry", "discard", "dead-letters/{message}/retry", "dead-letters/{message}/discard",
        "failing/retry-now", "failing/give-up", "pause", "resume",
    ];

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var endpoint = context.GetEndpoint() as RouteEndpoint;
        if (secret is not null && (endpoint is null || Scopes.Of(endpoint) != Scope.Open)
            && !CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes($"{request.Headers.Authorization}"),
                Encoding.UTF8.GetBytes($"Bearer {secret}")))
        {
            throw new ApiException(StatusCodes.Status401Unauthorized,
                request.Headers.Authorization.Count == 0 ? "token-needed" : "token-unknown",
                "Use the token that gossip dashboard has printed. Other commands admit nobody.");
        }

        var route = endpoint?.RoutePattern.RawText;
        if (route is not null && !Admits(request.Method, route))
        {
            throw new ApiException(StatusCodes.Status409Conflict, "node-required",
                $"{request.Method} {request.Path} needs a running node. A database shows only its "
                + "topics, messages and consumer groups, and takes decisions about those groups. "
                + "Use the HTTP API of an instance, with --api.");
        }

        if (route == Delayed)
        {
            context.Response.Headers[ApiNames.WarningHeader] = FindRoutes.NoOutboxes;
        }

        try
        {
            await next(context);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.TopicUnknown
            && request.RouteValues["name"] is string topic)
        {
            // A node would advise joining it.
            throw new GossipException(
                e.Code, $"The database has no topic '{topic}'. Memory topics are not stored.", e);
        }
    }

    private static bool Admits(string method, string route) => HttpMethods.IsGet(method)
        ? Reads.Contains(route)
            || ReadPrefixes.Any(prefix => route.StartsWith(prefix, StringComparison.Ordinal))
        : HttpMethods.IsPost(method) && Decisions.Any(verb => route == $"{GroupRoutes.One}/{verb}");
}
