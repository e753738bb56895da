using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Refuses requests that a name or key such as <c>..</c> has moved to another route. If the server
/// has resolved the dots, the raw URL still has them. If the client has, only a final slash is
/// left: <c>/topics/t/keys/..</c> arrives as <c>/topics/t/</c>.
/// </summary>
/// <param name="listRoutes">Returns the routes. It is first called for a request.</param>
internal sealed class PathGuard(Func<IEnumerable<Endpoint>> listRoutes)
{
    private const string Code = "path-invalid";

    /// <summary>The first segments of the routes that have parameters.</summary>
    private readonly Lazy<HashSet<string>> _roots = new(() => FindRoots(listRoutes()));

    /// <summary>
    /// The metadata of a route that changes something, and that a key at the end of a longer route
    /// can lead to. All other routes accept a final slash.
    /// </summary>
    public static object NoFinalSlash { get; } = new();

    public Task Guard(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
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

        if (request.Path.Value is [.., '/']
            && context.GetEndpoint() is { } route && route.Metadata.Contains(NoFinalSlash))
        {
            throw ApiException.Invalid(Code,
                $"{request.Method} {request.Path} is refused, because clients also send it for a "
                + "longer path that ends in the key '..'. To cancel a delayed message with that "
                + "key, use POST /topics/{name}/cancel-delayed?id=..");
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
