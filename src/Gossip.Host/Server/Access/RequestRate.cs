using System.Net;
using System.Net.Sockets;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Limits requests per second. Each token has a bucket of its own; without a token, each address
/// has: such callers take nothing from token holders at the same address.
/// </summary>
internal sealed class RequestRate(ApiSettings settings, ApiRefusals refusals, TimeProvider time)
{
    /// <summary>How often full buckets are removed, so that past callers use no memory.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Bucket> _buckets = [];
    private long _sweptAt = time.GetTimestamp();

    public void Take(HttpContext context, AccessToken? token)
    {
        var caller = token is null
            ? $"address {Network(context.Connection.RemoteIpAddress)}"
            : $"token {token.Name}";
        if (TryTake(caller))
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

    private bool TryTake(string caller)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            Sweep(now);
            var level = _buckets.TryGetValue(caller, out var bucket)
                ? LevelOf(bucket, now)
                : settings.RequestsBurst;
            if (level < 1)
            {
                return false;
            }

            _buckets[caller] = new(level - 1, now);
            return true;
        }
    }

    private void Sweep(long now)
    {
        if (time.GetElapsedTime(_sweptAt, now) < SweepInterval)
        {
            return;
        }

        _sweptAt = now;
        foreach (var (caller, bucket) in _buckets)
        {
            if (LevelOf(bucket, now) >= settings.RequestsBurst)
            {
                _buckets.Remove(caller);
            }
        }
    }

    private double LevelOf(Bucket bucket, long now) => Math.Min(
        settings.RequestsBurst,
        bucket.Level
        + (time.GetElapsedTime(bucket.At, now).TotalSeconds * settings.RequestsPerSecond));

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

    /// <summary>The number of requests that a caller had left at a timestamp.</summary>
    private readonly record struct Bucket(double Level, long At);
}
