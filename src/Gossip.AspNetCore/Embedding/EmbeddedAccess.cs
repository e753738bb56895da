using System.Net;
using Gossip.AspNetCore.Api;
using Microsoft.AspNetCore.Authorization;

namespace Gossip.AspNetCore.Embedding;

/// <summary>
/// Admits the requests to the API inside an application that come from its
/// <see cref="ApiAudience"/>.
/// </summary>
internal sealed class EmbeddedAccess(RouteOptions routing, bool isDevelopment, ApiRefusals refusals)
{
    /// <summary>The item that ASP.NET Core's authorization middleware adds to a request.</summary>
    private const string AuthorizationRan = "__AuthorizationMiddlewareWithEndpointInvoked";

    private const string Remedy =
        "Choose its callers with a policy that admits only administrators: call "
        + "AddAuthorizationBuilder().AddPolicy(\"operators\", policy => "
        + "policy.RequireRole(\"operator\")) on the services, and "
        + "RequireAuthorization(\"operators\") on the result of MapGossip.";

    /// <summary>
    /// Prefixes of the headers that proxies add. UseForwardedHeaders renames those that it has
    /// applied to X-Original-*.
    /// </summary>
    private static readonly string[] ProxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-", "X-Original-", "X-Real-IP", "X-Envoy-"];

    /// <summary>Gives the request an <see cref="ApiCaller"/> with all scopes.</summary>
    /// <exception cref="Contracts.ApiException">
    /// authorization-too-broad, loopback-only, origin-refused.
    /// </exception>
    public async Task AdmitAsync(HttpContext context)
    {
        var request = context.Request;
        var audience = AudienceRule.Decide(
            context.GetEndpoint()!.Metadata, await FindDefaultPolicyAsync(context), isDevelopment);
        if (audience == ApiAudience.Nobody)
        {
            throw refusals.Refuse(ApiLimit.Scope,
                StatusCodes.Status403Forbidden, "authorization-too-broad",
                "The authorization of this API admits every user who is signed in, so it answers "
                + $"nobody outside the environment Development. {Remedy}");
        }

        if (audience == ApiAudience.OwnUser
            && !(IsDirectAndLocal(context) && RequestOrigin.IsOwnUser(context)))
        {
            throw refusals.Refuse(ApiLimit.Host, StatusCodes.Status403Forbidden, "loopback-only",
                "This API has no authorization, so it answers only direct requests to localhost "
                + $"from the application's own user or root. {Remedy}");
        }

        // A link or a sign-in redirect may lead to the dashboard's page, which changes nothing.
        if (RequestOrigin.IsCrossOrigin(request) && !DashboardPage.IsEntrance(request.Path))
        {
            throw refusals.Refuse(ApiLimit.Origin, StatusCodes.Status403Forbidden, "origin-refused",
                "Web pages of other origins may not use this API.");
        }

        context.Features.Set(new ApiCaller(() => ApiCaller.Everything)
        {
            HasAmbientCredentials = HasAmbientCredentials(context),
        });
    }

    /// <summary>
    /// Routing refuses to run an endpoint whose policy was not evaluated, unless the application
    /// has turned that check off.
    /// </summary>
    private async Task<AuthorizationPolicy?> FindDefaultPolicyAsync(HttpContext context) =>
        (!routing.SuppressCheckForUnhandledSecurityMetadata
            || context.Items.ContainsKey(AuthorizationRan))
        && context.RequestServices.GetService<IAuthorizationPolicyProvider>() is { } policies
            ? await policies.GetDefaultPolicyAsync()
            : null;

    /// <summary>
    /// Middleware can replace the remote address with one from a header, so the local address is
    /// checked too. The Host header reveals DNS rebinding. HTTP/1.0 reveals nginx, whose default
    /// settings use that version, replace the Host header and add no other.
    /// </summary>
    private static bool IsDirectAndLocal(HttpContext context) =>
        IsLoopback(context.Connection.RemoteIpAddress)
        && IsLoopback(context.Connection.LocalIpAddress)
        && RequestOrigin.Loopback(context.Request.Host.Host) is not null
        && !HttpProtocol.IsHttp10(context.Request.Protocol)
        && !context.Request.Headers.Keys.Any(name => ProxyHeaders.Any(
            prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)));

    private static bool IsLoopback(IPAddress? address) =>
        address is not null && IPAddress.IsLoopback(address);

    /// <summary>
    /// Browsers add cookies and Windows credentials, but never a bearer token. A browser that has
    /// none of these was admitted for its address.
    /// </summary>
    private static bool HasAmbientCredentials(HttpContext context) =>
        (context.User.Identities.Any(identity => identity.IsAuthenticated)
            || RequestOrigin.SiteOf(context.Request) is not null)
        && !$"{context.Request.Headers.Authorization}"
            .StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase);
}
