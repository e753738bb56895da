using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Serves the OpenAPI document, which OpenApiTests generates from the routes. Generating it here
/// would force one major version of Microsoft.OpenApi on every application, and each version of
/// Swashbuckle works with only one.
/// </summary>
internal static class OpenApiRoute
{
    private const string Name = "openapi.json";

    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet($"/{Name}", SendAsync).Needs(Scope.Read);

    private static async Task SendAsync(HttpContext context)
    {
        await using var document = typeof(OpenApiRoute).Assembly.GetManifestResourceStream(Name)!;
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = document.Length;
        await document.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
