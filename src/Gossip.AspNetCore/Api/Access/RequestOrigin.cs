using System.Net;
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
        if (request.Headers.Origin.Count == 0
            && (string?)request.Headers["Sec-Fetch-Site"] is "same-site" or "cross-site")
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "origin-refused",
                "Pages of other origins may not open a named subscription.");
        }
    }

    /// <summary>
    /// Whether a page came from the host and port that the request is addressed to. An HTTPS page
    /// may arrive over HTTP, through a proxy that terminates TLS; the reverse is another site.
    /// </summary>
    public static bool IsSameOrigin(HttpRequest request, Uri page) =>
        (page.Scheme == Uri.UriSchemeHttps || !request.IsHttps)
        && page.Equals(WebOrigin.Parse($"{page.Scheme}://{request.Host}"));

    /// <summary>Loopback address that a host name stands for; null when it is another.</summary>
    public static IPAddress? Loopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
        : IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address) ? address
        : null;
}
