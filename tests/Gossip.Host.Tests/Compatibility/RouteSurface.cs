using Gossip.AspNetCore.Api;
using Gossip.Host.Tests.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists the routes of a running API with the input that each accepts.</summary>
internal static class RouteSurface
{
    public const string Body = " with a body";

    public static async Task<IEnumerable<string>> ListAsync()
    {
        await using var rig = await ApiRig.StartAsync(new());
        return
        [
            .. from endpoint in rig.Server.Endpoints.OfType<RouteEndpoint>()
               from method in endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>()
                   .HttpMethods
               from input in InputsOf(endpoint).Prepend("")
               select $"{method} {endpoint.RoutePattern.RawText}{input}",
        ];
    }

    /// <summary>Lists <c>?name</c> for each query parameter, and <see cref="Body"/>.</summary>
    public static IEnumerable<string> InputsOf(Endpoint route) =>
        route.Metadata.SelectMany(InputOf);

    /// <summary>
    /// Reads the private metadata of <see cref="RouteInput"/>. It is complete, because the API
    /// refuses any input that a route does not declare.
    /// </summary>
    private static IEnumerable<string> InputOf(object metadata) => metadata.GetType() switch
    {
        var type when type.DeclaringType != typeof(RouteInput) => [],
        { Name: "HasBody" } => [Body],
        var type => (type.GetProperty("Names")?.GetValue(metadata) as IEnumerable<string> ?? [])
            .Select(name => $"?{name}"),
    };
}
