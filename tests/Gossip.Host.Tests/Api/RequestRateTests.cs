using System.Net;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gossip.Host.Tests.Api;

/// <summary>
/// The API allows each caller the configured burst and rate. The limiter uses the real clock, so
/// the upper bounds grow with the time that a test has taken.
/// </summary>
public sealed class RequestRateTests
{
    private const int Burst = 50;

    private readonly long _started = TimeProvider.System.GetTimestamp();

    private double Seconds => TimeProvider.System.GetElapsedTime(_started).TotalSeconds;

    [Theory]
    [InlineData(1)]
    [InlineData(19)]
    public async Task An_empty_bucket_refills_and_no_faster_than_at_the_rate(int perSecond)
    {
        using var rate = Limit(perSecond);
        var allowed = Allowed(rate, "127.0.0.1");
        Assert.InRange(allowed, Burst, Burst + 1 + (perSecond * Seconds));

        await Cluster.UntilAsync(
            () => Task.FromResult((allowed += Allowed(rate, "127.0.0.1")) >= Burst + perSecond),
            () => $"{allowed} were allowed");

        Assert.InRange(allowed, Burst, Burst + 1 + (perSecond * Seconds));
    }

    [Fact]
    public void Each_address_has_its_own_bucket_and_an_IPv6_network_counts_as_one_address()
    {
        using var rate = Limit(1);
        string[] addresses = ["127.0.0.1", "127.0.0.2", "2001:db8::1"];

        Assert.All(addresses, address => Assert.True(Allowed(rate, address) >= Burst));
        Assert.InRange(Allowed(rate, "2001:db8::2"), 0, 1 + Seconds);
    }

    [Fact]
    public void A_small_burst_does_not_lower_a_high_rate()
    {
        using var rate = Limit(perSecond: 1000);
        var context = new DefaultHttpContext();

        var refusal = Record.Exception(() =>
        {
            for (var i = 0; i < 200; i++)
            {
                rate.Take(context, null);
            }
        });

        Assert.Null(refusal);
    }

    private static RequestRate Limit(int perSecond) =>
        new(new() { RequestsPerSecond = perSecond, RequestsBurst = Burst }, new());

    /// <summary>Counts the requests that are allowed before the first refusal.</summary>
    private static int Allowed(RequestRate rate, string address)
    {
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Parse(address);
        var allowed = 0;
        var refusal = Assert.Throws<ApiException>(() =>
        {
            for (; allowed <= 100 * Burst; allowed++)
            {
                rate.Take(context, null);
            }
        });

        Assert.Equal((429, "rate-exceeded"), (refusal.Status, refusal.Code));
        Assert.Equal("1", context.Response.Headers.RetryAfter.ToString());
        return allowed;
    }
}
