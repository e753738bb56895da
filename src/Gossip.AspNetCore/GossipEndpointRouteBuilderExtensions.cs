using System.Diagnostics.CodeAnalysis;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Embedding;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OutputCaching;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps the HTTP API of the Gossip node that runs in an application.</summary>
public static class GossipEndpointRouteBuilderExtensions
{
    /// <summary>
    /// Serves the node's HTTP API, dashboard and metrics below a path. Call
    /// <c>RequireAuthorization</c> on the result with a policy, a role or a scheme that says who
    /// may use them; being signed in is enough only in Development. Without that call, only the
    /// application's own user and root are answered, on loopback. A fallback policy is not enough.
    /// </summary>
    /// <remarks>
    /// An admitted caller can read and publish in every topic, and administer the node. Requests
    /// that a web page of another origin causes are always refused.
    /// </remarks>
    /// <param name="endpoints">The application, or one of its route groups.</param>
    /// <param name="prefix">The path, such as <c>/gossip</c>. It cannot be the root.</param>
    /// <returns>A builder whose conventions apply to all of these routes.</returns>
    /// <exception cref="ArgumentException">The prefix is empty or the root.</exception>
    /// <exception cref="InvalidOperationException">
    /// The application has called neither <c>AddGossip</c> nor <c>AddAkka</c>.
    /// </exception>
    public static IEndpointConventionBuilder MapGossip(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string prefix = "/gossip")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix.Trim('/') is not { Length: > 0 } path)
        {
            throw new ArgumentException(
                "Gossip answers every path below its prefix, so it needs a prefix of its own, "
                + "such as \"/gossip\".",
                nameof(prefix));
        }

        var api = new EmbeddedApi(endpoints.ServiceProvider);
        return endpoints
            .Map($"/{path}/{{**{EmbeddedApi.PathParameter}}}", api.AnswerAsync)
            .WithDisplayName("Gossip")
            .ExcludeFromDescription()
            .DisableRequestTimeout() // Streams last as long as their readers.
            .WithMetadata(
                new RequestSizeLimitAttribute(RequestBody.BytesMaxDefault),
                // The output cache ignores Cache-Control, and answers before the access checks.
                new OutputCacheAttribute { NoStore = true });
    }
}
