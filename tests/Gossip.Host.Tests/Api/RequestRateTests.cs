using System.Net;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Microsoft.AspNetCore.Http;

namespace Gossip.Host.Tests.Api;

/// <summary>The API allows each caller exactly the configured burst and rate.</summary>
public sealed class RequestRateTests
{
    private const int Burst = 50;

    private readonly ManualTimestamps _time = new();

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(19, 1, 19)]
    [InlineData(2, 0.25, 0)]
    [InlineData(2, 20, 40)] // Long enough for a sweep, which must keep a partly filled bucket.
    [InlineData(2, 3600, Burst)]
    public void An_empty_bucket_refills_at_the_rate_up_to_the_burst(
        int perSecond, double seconds, int expected)
    {
        var rate = Limit(perSecond);
        Assert.Equal(Burst, Allowed(rate, "127.0.0.1"));

        _time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(expected, Allowed(rate, "127.0.0.1"));
    }

    [Fact]
    public void Each_address_has_its_own_bucket_and_an_IPv6_network_counts_as_one_address()
    {
        var rate = Limit(1);
        string[] addresses = ["127.0.0.1", "127.0.0.2", "2001:db8::1", "2001:db8::2"];

        Assert.Equal([Burst, Burst, Burst, 0], addresses.Select(a => Allowed(rate, a)).ToArray());
    }

    private RequestRate Limit(int perSecond) =>
        new(new() { RequestsPerSecond = perSecond, RequestsBurst = Burst }, new(), _time);

    /// <summary>Counts the requests that are allowed before the first refusal.</summary>
    private static int Allowed(RequestRate rate, string address)
    {
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Parse(address);
        var allowed = 0;
        var refusal = Assert.Throws<ApiException>(() =>
        {
            for (; allowed <= Burst; allowed++)
            {
                rate.Take(context, null);
            }
        });

        Assert.Equal((429, "rate-exceeded"), (refusal.Status, refusal.Code));
        Assert.Equal("1", context.Response.Headers.RetryAfter.ToString());
        return allowed;
    }
}
