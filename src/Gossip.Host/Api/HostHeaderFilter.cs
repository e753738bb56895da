using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Host.Api;

/// <summary>
/// Refuses requests that were meant for another host. The Host header reveals DNS rebinding: a page
/// whose domain was pointed here still sends that domain. The Origin header reveals other sites'
/// pages, including those on other ports of this machine.
/// </summary>
internal sealed class HostHeaderFilter(
    IEnumerable<string> names, IEnumerable<string> origins, ApiRefusals refusals)
{
    private readonly HashSet<string> _names = new(names, StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<Uri> _origins = [.. origins.Select(WebOrigin.Parse).OfType<Uri>()];

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        if (!IsOwn(context, context.Request.Host.Host))
        {
            throw refusals.Refuse(ApiLimit.Host,
                StatusCodes.Status421MisdirectedRequest, "host-refused",
                $"Host '{context.Request.Host}' is not this node's; ask by its address, by a name "
                + "of its certificate, or by one of gossip.http.hosts.");
        }

        foreach (var origin in context.Request.Headers.Origin)
        {
            if (WebOrigin.Parse(origin) is not { } page
                || !(IsSameOrigin(context.Request, page) || _origins.Contains(page)))
            {
                throw refusals.Refuse(ApiLimit.Origin,
                    StatusCodes.Status403Forbidden, "origin-refused",
                    $"Pages of '{origin}' may not use this node. To allow them, add the origin to "
                    + "gossip.http.origins.");
            }
        }

        await next(context);
    }

    /// <summary>The names and addresses that a certificate is for.</summary>
    public static IEnumerable<string> Of(X509Certificate2? certificate) =>
        certificate?.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames()
                .Concat(names.EnumerateIPAddresses().Select(address => address.ToString())))
        ?? [];

    /// <summary>
    /// Whether a page came from the host and port that the request is addressed to. An HTTPS page
    /// may arrive over HTTP, through a proxy that terminates TLS; the reverse is another site.
    /// </summary>
    private static bool IsSameOrigin(HttpRequest request, Uri page) =>
        (page.Scheme == Uri.UriSchemeHttps || !request.IsHttps)
        && page.Equals(WebOrigin.Parse($"{page.Scheme}://{request.Host}"));

    /// <summary>Whether a host is this node. DNS rebinding cannot use IP addresses.</summary>
    private bool IsOwn(HttpContext context, string host) =>
        _names.Contains(host)
        || _names.Contains($"*{host[Math.Max(0, host.IndexOf('.', StringComparison.Ordinal))..]}")
        || ApiAddress.Loopback(host) is not null
        || (IPAddress.TryParse(host, out var address)
            && context.Connection.LocalIpAddress is { } local
            && address.MapToIPv6().Equals(local.MapToIPv6()));
}
