using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Declares the query parameters and the body that a route reads. Any others are refused: they are
/// typing errors, or of a newer version, and must not be ignored silently.
/// </summary>
internal static class RouteInput
{
    public static IEndpointConventionBuilder ReadsQuery(
        this IEndpointConventionBuilder route, params string[] names) =>
        route.WithMetadata(new Parameters(names));

    public static IEndpointConventionBuilder ReadsBody(this IEndpointConventionBuilder route) =>
        route.WithMetadata(new HasBody());

    public static Task Guard(HttpContext context, RequestDelegate next)
    {
        // Health probes may add any parameters: these have no effect.
        if (context.GetEndpoint() is { } route && Scopes.Of(route) is not (null or Scope.Open))
        {
            Check(context, route);
        }

        return next(context);
    }

    private static void Check(HttpContext context, Endpoint route)
    {
        var asked = $"{context.Request.Method} {context.Request.Path}";
        var names = route.Metadata.GetMetadata<Parameters>()?.Names ?? [];
        var odd = context.Request.Query.Keys
            .Except(names, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault();
        if (odd is not null)
        {
            throw ApiException.Invalid("query-invalid",
                $"{asked} has no parameter '{odd}'. "
                + (names is [] ? "It takes no parameters."
                    : $"Its parameters are: {string.Join(", ", names)}."));
        }

        if (RequestBody.IsExpected(context) && route.Metadata.GetMetadata<HasBody>() is null)
        {
            throw ApiException.Invalid("body-invalid", $"{asked} does not accept a request body.");
        }
    }

    private sealed record Parameters(string[] Names);

    private sealed record HasBody;
}
