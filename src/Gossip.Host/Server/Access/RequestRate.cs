using System.Net;
using System.Net.Sockets;
using System.Threading.RateLimiting;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Limits requests per second. Each token has a bucket of its own; without a token, each address
/// has: such callers take nothing from token holders at the same address.
/// </summary>
internal sealed class RequestRate(ApiSettings settings, ApiRefusals refusals) : IDisposable
{
    // The limiter refills its buckets only about ten times a second, so a smaller bucket than a
    // fifth of the rate would lower the rate.
    private readonly PartitionedRateLimiter<string> _buckets =
        PartitionedRateLimiter.Create<string, string>(
            caller => RateLimitPartition.GetTokenBucketLimiter(caller, _ => new()
            {
                TokenLimit = Math.Max(settings.RequestsBurst, settings.RequestsPerSecond / 5),
                TokensPerPeriod = 1,
                ReplenishmentPeriod = TimeSpan.FromSeconds(1) / settings.RequestsPerSecond,
                AutoReplenishment = false,
            }));

    public void Take(HttpContext context, AccessToken? token)
    {
        var caller = token is null
            ? $"address {Network(context.Connection.RemoteIpAddress)}"
            : $"token {token.Name}";
        using var lease = _buckets.AttemptAcquire(caller);
        if (lease.IsAcquired)
        {
            return;
        }

        // The lowest rate is one request per second, so a second always refills one.
        context.Response.Headers.RetryAfter = "1";
        throw refusals.Refuse(ApiLimit.Rate,
            StatusCodes.Status429TooManyRequests, "rate-exceeded",
            $"The limit of {settings.RequestsPerSecond} requests per second was exceeded. Try "
            + "again in 1 s, send larger batches, or raise gossip.http.requests-per-second.");
    }

    public void Dispose() => _buckets.Dispose();

    /// <summary>Rate-limited address; for IPv6 the /64 network, which one host can own.</summary>
    private static string Network(IPAddress? address)
    {
        if (address is null || address.IsIPv4MappedToIPv6
            || address.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return $"{address?.MapToIPv4()}";
        }

        var bytes = address.GetAddressBytes();
        bytes.AsSpan(8).Clear();
        return $"{new IPAddress(bytes)}/64";
    }
}
