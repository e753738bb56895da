using System.Net;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Refuses requests that were meant for another host. The Host header reveals DNS rebinding: a page
/// whose domain was pointed here still sends that domain. The Origin header reveals other sites'
/// pages, including those on other ports of this machine.
/// </summary>
internal sealed class HostHeaderFilter(
    ApiSettings http, ApiCertificate? certificate, ApiRefusals refusals)
{
    private readonly HashSet<string> _hosts = new(http.Hosts, StringComparer.OrdinalIgnoreCase);

    private readonly HashSet<Uri> _origins =
        [.. http.Origins.Select(WebOrigin.Parse).OfType<Uri>()];

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        if (!IsOwn(context, context.Request.Host.Host))
        {
            throw refusals.Refuse(ApiLimit.Host,
                StatusCodes.Status421MisdirectedRequest, "host-refused",
                $"The host name '{context.Request.Host}' is not allowed for this node. Use the "
                + "node's address, a name in its certificate, or a name in gossip.http.hosts.");
        }

        foreach (var origin in context.Request.Headers.Origin)
        {
            if (WebOrigin.Parse(origin) is not { } page || !IsAllowed(context.Request, page))
            {
                throw refusals.Refuse(ApiLimit.Origin,
                    StatusCodes.Status403Forbidden, "origin-refused",
                    $"Web pages from '{origin}' may not use this node. To allow them, add the "
                    + "origin to gossip.http.origins.");
            }
        }

        await next(context);
    }

    /// <summary>
    /// A name that the operator has listed as a host is allowed on any port, because a proxy under
    /// that name may replace the Host header.
    /// </summary>
    private bool IsAllowed(HttpRequest request, Uri page) =>
        RequestOrigin.IsSameOrigin(request, page)
        || _origins.Contains(page)
        || Matches(_hosts, page.Host);

    private static bool Matches(IReadOnlySet<string> names, string host) =>
        names.Contains(host)
        || names.Contains($"*{host[Math.Max(0, host.IndexOf('.', StringComparison.Ordinal))..]}");

    /// <summary>Whether a host is this node. DNS rebinding cannot use IP addresses.</summary>
    private bool IsOwn(HttpContext context, string host) =>
        Matches(_hosts, host)
        || (certificate is not null && Matches(certificate.Names, host))
        || RequestOrigin.Loopback(host) is not null
        || (IPAddress.TryParse(host, out var address)
            && context.Connection.LocalIpAddress is { } local
            && address.MapToIPv6().Equals(local.MapToIPv6()));
}
