using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Platform;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Checks where a request came from, and which host it was meant for.</summary>
internal static class RequestOrigin
{
    /// <summary>
    /// Refuses a GET that changes something if another site's page caused it. Browsers send no
    /// Origin for an image, a frame or a link, but they say where the request came from.
    /// </summary>
    public static void RefuseEmbedded(HttpRequest request)
    {
        if (request.Headers.Origin.Count == 0 && SiteOf(request) is "same-site" or "cross-site")
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "origin-refused",
                "Pages of other origins may not open a named subscription.");
        }

        // Over plain HTTP, browsers do not name the site, and an application's own pages may show
        // addresses that its users chose. But no image, frame or link asks for events.
        if (request.HttpContext.Features.Get<ApiCaller>() is { HasAmbientCredentials: true }
            && request.Headers.Accept != "text/event-stream")
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "origin-refused",
                "This request could come from a page of another origin. To open a named "
                + "subscription, send the header Accept: text/event-stream.");
        }
    }

    /// <summary>
    /// Whether a browser says that a page of another origin caused the request. Sec-Fetch-Site
    /// decides if it is present, because it stays correct when a proxy replaces the Host header.
    /// </summary>
    public static bool IsCrossOrigin(HttpRequest request) => SiteOf(request) is { } site
        ? site is not ("same-origin" or "none")
        : request.Headers.Origin.Any(origin =>
            WebOrigin.Parse(origin) is not { } page || !IsSameOrigin(request, page));

    /// <summary>
    /// Whether a page came from the host and port that the request is addressed to. An HTTPS page
    /// may arrive over HTTP, through a proxy that terminates TLS; the reverse is another site.
    /// </summary>
    public static bool IsSameOrigin(HttpRequest request, Uri page) =>
        (page.Scheme == Uri.UriSchemeHttps || !request.IsHttps)
        && page.Equals(WebOrigin.Parse($"{page.Scheme}://{request.Host}"));

    /// <summary>
    /// Whether the node's own user or root has connected on loopback. A test can give the requests
    /// of ASP.NET Core's TestServer addresses, but they have no socket, and so no local port.
    /// </summary>
    public static bool IsOwnUser(HttpContext context) =>
        context.Connection is { LocalIpAddress: { } local, RemoteIpAddress: { } remote } ends
        && (ends.LocalPort == 0 || LoopbackUsers.IsTrusted(
            new(local, ends.LocalPort), new(remote, ends.RemotePort),
            HttpProtocol.IsHttp3(context.Request.Protocol) ? ProtocolType.Udp : ProtocolType.Tcp));

    /// <summary>Loopback address that a host name stands for; null when it is another.</summary>
    public static IPAddress? Loopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
        : IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address) ? address
        : null;

    /// <summary>Where a browser says that the request came from; null for other clients.</summary>
    public static string? SiteOf(HttpRequest request) => request.Headers["Sec-Fetch-Site"];
}
