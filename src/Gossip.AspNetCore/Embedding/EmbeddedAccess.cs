using System.Net;
using Gossip.AspNetCore.Api;
using Microsoft.AspNetCore.Authorization;

namespace Gossip.AspNetCore.Embedding;

/// <summary>
/// Decides who may use the API inside an application: callers that the endpoint's authorization
/// policy has admitted or, if it has none, direct callers on this machine.
/// </summary>
internal sealed class EmbeddedAccess(RouteOptions routing, ApiRefusals refusals)
{
    /// <summary>The item that ASP.NET Core's authorization middleware adds to a request.</summary>
    private const string AuthorizationRan = "__AuthorizationMiddlewareWithEndpointInvoked";

    /// <summary>
    /// Prefixes of the headers that proxies add. UseForwardedHeaders renames those that it has
    /// applied to X-Original-*.
    /// </summary>
    private static readonly string[] ProxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-", "X-Original-", "X-Real-IP", "X-Envoy-"];

    /// <summary>
    /// Whether the endpoint or its group names a policy. A fallback policy does not count: it is
    /// written for all users of the application, and was not chosen for administrators.
    /// </summary>
    public static bool RequiresAuthorization(IEnumerable<object> metadata) =>
        metadata.Any(item => item is IAuthorizeData)
        && !metadata.Any(item => item is IAllowAnonymous);

    /// <summary>Gives the request an <see cref="ApiCaller"/> with all scopes.</summary>
    /// <exception cref="Contracts.ApiException">loopback-only, origin-refused.</exception>
    public void Admit(HttpContext context)
    {
        var request = context.Request;
        if (!IsAuthorized(context) && !IsDirectAndLocal(context))
        {
            throw refusals.Refuse(ApiLimit.Host, StatusCodes.Status403Forbidden, "loopback-only",
                "This API has no authorization, so it answers only direct requests to localhost "
                + "from its own machine. To allow others, call RequireAuthorization on the result "
                + "of MapGossip.");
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
    private bool IsAuthorized(HttpContext context) =>
        RequiresAuthorization(context.GetEndpoint()!.Metadata)
        && (!routing.SuppressCheckForUnhandledSecurityMetadata
            || context.Items.ContainsKey(AuthorizationRan));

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
