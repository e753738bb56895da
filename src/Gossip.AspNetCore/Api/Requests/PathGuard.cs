using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Refuses requests that a name or key such as <c>..</c> has moved to another route. If the server
/// has resolved the dots, the raw URL still has them. Dots that the client has resolved cannot be
/// seen, so the routes to which they lead call <see cref="RequestParameters.RequireAll"/>.
/// </summary>
/// <param name="listRoutes">Returns the routes. It is first called for a request.</param>
internal sealed class PathGuard(Func<IEnumerable<Endpoint>> listRoutes)
{
    private const string Code = "path-invalid";

    /// <summary>The first segments of the routes that have parameters.</summary>
    private readonly Lazy<HashSet<string>> _roots = new(() => FindRoots(listRoutes()));

    public Task Guard(HttpContext context, RequestDelegate next)
    {
        var rawPath = RequestParameters.RawPath(context);
        if (HasDotsAsParameter(rawPath))
        {
            throw ApiException.Invalid(Code,
                "A name or key in the path cannot be '.' or '..', even if it is encoded.");
        }

        // Kestrel decodes %2F before routing if the request line has a whole URL, as for a proxy.
        if (rawPath is [not '/', ..] && rawPath.Contains("%2F", StringComparison.OrdinalIgnoreCase))
        {
            throw ApiException.Invalid(Code,
                "A name or key cannot contain a slash if the request line has a whole URL. Send "
                + "only the path, without the scheme and the host.");
        }

        return next(context);
    }

    private static HashSet<string> FindRoots(IEnumerable<Endpoint> routes) => routes
        .OfType<RouteEndpoint>()
        .Where(route => route.RoutePattern.Parameters.Count > 0)
        .SelectMany(route => route.RoutePattern.PathSegments[0].Parts)
        .OfType<RoutePatternLiteralPart>()
        .Select(part => part.Content)
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Dots before a route, as in <c>/./topics</c>, belong to the base URL.</summary>
    private bool HasDotsAsParameter(string rawPath) =>
        rawPath.AsSpan().ContainsAny('.', '%')
        && rawPath.Split('/')
            .Select(segment => Uri.UnescapeDataString(segment))
            .SkipWhile(segment => !_roots.Value.Contains(segment))
            .Any(PathSegment.IsDotSegment);
}
