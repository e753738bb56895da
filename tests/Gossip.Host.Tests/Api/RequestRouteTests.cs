using System.Text;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>Requests over HTTP and with <c>gossip request</c>.</summary>
[Row("G39")]
[Slow]
public sealed class RequestRouteTests(GuardedNode guarded) : IClassFixture<GuardedNode>
{
    private const string Patient = "/topics/news/requests?timeout=2m&responder-wait=2m";

    [Fact]
    public async Task The_responder_gets_the_body_and_the_headers_and_its_reply_is_returned()
    {
        await using var rig = await StartAsync();
        using var body = new StringContent("tea", Encoding.UTF8, "text/plain");

        using var response =
            await rig.Client().PostAsync($"{Patient}&subject=a.b&header=lang%3Dno%3D1", body);

        var reply = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
        Assert.Equal("tea|a.b|no=1|text/plain; charset=utf-8", (string?)reply["data"]);
        Assert.Equal($"{rig.Node.Did}", (string?)reply["author"]);
    }

    [Theory]
    [InlineData(Patient, "unknown", 422, "sku-unknown")]
    [InlineData(Patient, "bug", 502, "responder-failed")]
    [InlineData("/topics/news/requests?subject=nobody&responder-wait=1ms", "", 503, "no-responder")]
    [InlineData("/topics/other/requests", "", 404, "topic-unknown")]
    [InlineData("/topics/news/requests?timeout=2h", "", 400, "query-invalid")]
    [InlineData("/topics/news/requests?header=lang", "", 400, "query-invalid")]
    [InlineData("/topics/news/requests?subject=a%20b", "", 400, "subject-invalid")]
    public async Task A_failure_has_a_status_and_a_code(
        string path, string text, int status, string code)
    {
        await using var rig = await StartAsync();
        using var body = new StringContent(text);

        using var response = await rig.Client().PostAsync(path, body);

        Assert.Equal((status, code), await ApiAnswer.ReadAsync(response));
    }

    [Theory]
    [InlineData("read", 403)]
    [InlineData("publish", 403)]
    [InlineData("read,publish,admin", 200)]
    public async Task A_token_must_be_allowed_to_publish_and_to_read(string scopes, int status)
    {
        await using var responder = await RespondAsync(guarded.Rig.Node);
        using var body = new StringContent("tea");

        using var response =
            await guarded.Rig.Client(guarded.Tokens[scopes]).PostAsync(Patient, body);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task The_command_prints_the_reply_or_the_error()
    {
        await using var rig = await StartAsync();
        string[] command =
        [
            "request", "news", "--timeout", "2m", "--responder-wait", "2m", "--api",
            rig.Server.Address,
        ];

        var replied = await InProcess.RunAsync(
            [.. command, "--message", "{}", "--type", "stock-query", "--header", "lang=å&b"]);
        var refused = await InProcess.RunAsync([.. command, "--message", "unknown"]);

        Assert.Equal(
            (0, "{}||å&b|application/json; type=stock-query"),
            (replied.Code, replied.Output.TrimEnd()));
        Assert.NotEqual(0, refused.Code);
        Assert.Contains("such product. (sku-unknown)", refused.Error, StringComparison.Ordinal);
    }

    private static async Task<ApiRig> StartAsync()
    {
        var rig = await ApiRig.StartAsync(new());
        await RespondAsync(rig.Node);
        return rig;
    }

    private static Task<IAsyncDisposable> RespondAsync(GossipNode node) =>
        node.StartResponderAsync<string, string>(
            "news",
            (request, _) => Task.FromResult(request.Value switch
            {
                "unknown" => throw new ResponderException(
                    "sku-unknown", "There is no such product."),
                "bug" => throw new InvalidOperationException(),
                var text => string.Join(
                    '|', text, request.Subject, request.Headers.GetValueOrDefault("lang"),
                    request.Headers.GetValueOrDefault("content-type")),
            }),
            new() { AcceptsSubject = subject => subject != "nobody" });
}
