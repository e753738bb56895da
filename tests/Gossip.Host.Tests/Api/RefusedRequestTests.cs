using System.Net;
using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>How does the API say no?</summary>
[Slow]
public sealed class RefusedRequestTests
{
    [Theory]
    [Row("F8")]
    [InlineData("GET", "/topics/unknown", HttpStatusCode.NotFound, "topic-unknown")]
    [InlineData("GET", "/topics/unknown/entries", HttpStatusCode.NotFound, "topic-unknown")]
    [InlineData("GET", "/topics/unknown/stream", HttpStatusCode.NotFound, "topic-unknown")]
    [InlineData("POST", "/topics/unknown/entries", HttpStatusCode.NotFound, "topic-unknown")]
    [InlineData("POST", "/topics/news/entries?acks=2x", HttpStatusCode.BadRequest,
        "acks-invalid")]
    [InlineData("POST", "/topics/news/entries?acks=1&acks-timeout=5", HttpStatusCode.BadRequest,
        "acks-timeout-invalid")]
    [InlineData("POST", "/topics/news/entries?key=", HttpStatusCode.BadRequest, "key-invalid")]
    [InlineData("POST", "/topics/news/entries?ack=1", HttpStatusCode.BadRequest, "query-invalid")]
    [InlineData("POST", "/topics/a$b/join", HttpStatusCode.BadRequest, "topic-invalid")]
    [InlineData("GET", "/entries/xyz", HttpStatusCode.BadRequest, "entry-invalid")]
    [InlineData("GET", "/entries/00", HttpStatusCode.BadRequest, "entry-invalid")]
    [InlineData("GET", "/topics/news/entries?after=x", HttpStatusCode.BadRequest,
        "position-invalid")]
    [InlineData("GET", "/topics/news/entries?limit=0", HttpStatusCode.BadRequest,
        "limit-invalid")]
    [InlineData("GET", "/nothing", HttpStatusCode.NotFound, "route-unknown")]
    public async Task Every_refusal_has_a_status_and_a_code(
        string method, string path, HttpStatusCode status, string code)
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var request = new HttpRequestMessage(new(method), path);
        request.Content = method == "POST" && path.Contains("/entries", StringComparison.Ordinal)
            ? new StringContent("x")
            : null;

        using var response = await rig.Client().SendAsync(request);

        Assert.Equal(status, response.StatusCode);
        using var error = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(code, error.RootElement.GetProperty("error").GetString());
    }

    [Theory]
    [InlineData("Host", "example.org", HttpStatusCode.MisdirectedRequest)]
    [InlineData("Origin", "http://example.org", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "null", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "http://localhost:3000", HttpStatusCode.Forbidden)]
    [InlineData("Origin", "http://127.0.0.1:3000", HttpStatusCode.Forbidden)]
    public async Task Other_sites_cannot_use_a_node(
        string header, string value, HttpStatusCode expected)
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var request = new HttpRequestMessage(HttpMethod.Get, "/status");
        request.Headers.TryAddWithoutValidation(header, value);

        using var response = await rig.Client().SendAsync(request);

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("same-site", HttpStatusCode.Forbidden, 0)]
    [InlineData("cross-site", HttpStatusCode.Forbidden, 0)]
    [InlineData("same-origin", HttpStatusCode.OK, 1)]
    public async Task An_image_in_another_page_cannot_occupy_a_subscription(
        string site, HttpStatusCode expected, int subscriptions)
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var request = new HttpRequestMessage(HttpMethod.Get, "/topics/news/stream?name=s");
        request.Headers.Add("Sec-Fetch-Site", site);

        using var response =
            await rig.Client().SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(expected, response.StatusCode);
        Assert.Equal(
            subscriptions, (await rig.Node.SubscriptionsAsync(new("news"), default)).Length);
    }

    /// <summary>The body is what <c>curl -d</c> sends, and needs no preflight in a page.</summary>
    [Theory]
    [InlineData("localhost:7780", null, true)]
    [InlineData("localhost:7780", "http://localhost:7780", true)]
    [InlineData("[::1]:7780", "http://[::1]:7780", true)]
    [InlineData("node.example", "https://node.example", true)]
    [InlineData("localhost:7780", "https://ops.example", true)]
    [InlineData("localhost:7780", "http://localhost:3000", false)]
    [InlineData("localhost:7780", "http://localhost", false)]
    [InlineData("localhost:7780", "http://ops.example", false)]
    [InlineData("localhost:7780", "https://ops.example:8443", false)]
    [InlineData("localhost:7780", "https://node.example:8443", true)]
    [InlineData("localhost:7780", "https://a.proxy.example", true)]
    [InlineData("node.example", "https://other.example", false)]
    public async Task Only_programs_and_pages_of_the_node_or_a_listed_origin_can_publish(
        string host, string? origin, bool isAllowed)
    {
        await using var rig = await ApiRig.StartAsync(new()
        {
            Hosts = ["node.example", "*.proxy.example"],
            Origins = ["https://OPS.example:443/"],
        });
        using var request = new HttpRequestMessage(HttpMethod.Post, "/topics/news/entries");
        request.Content = new StringContent("x", null, "application/x-www-form-urlencoded");
        request.Headers.Host = host;
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        using var response = await rig.Client().SendAsync(request);

        Assert.Equal(
            isAllowed ? (200, "") : (403, "origin-refused"), await ApiAnswer.ReadAsync(response));
        Assert.Equal(isAllowed ? 1 : 0, (await Cluster.StatusAsync(rig.Node)).Statistics.Payloads);
    }
}
