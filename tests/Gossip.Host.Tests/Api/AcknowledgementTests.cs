using System.Net.ServerSentEvents;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>An acknowledgement covers the event that it names, and no later one.</summary>
[Slow]
public sealed class AcknowledgementTests
{
    private const string Subscription = "/topics/news/subscriptions/s";
    private const string Stream = "/topics/news/stream?name=s";

    [Theory]
    [Row("G13")]
    [InlineData("\"1.0\"", "", "1.1")]
    [InlineData("1.0", "", "1.1")]
    [InlineData("1.10", "", "1.11")]
    [InlineData("\"1.11\"", "", "2.0")]
    [InlineData("\"1.4\"", "&after=1.2", "1.5")]
    [InlineData("\"1.4\"", "&after=1.6", "1.7")]
    public async Task A_stream_resumes_after_the_acknowledged_event(
        string position, string query, string next)
    {
        await using var rig = await StartAsync(new());
        using var http = rig.Client();

        Assert.Equal((200, ""), await PutAsync(http, position));

        Assert.Equal(next, await FirstIdAsync(http, Stream + query));
    }

    [Theory]
    [Row("G57")]
    [InlineData("1")]
    [InlineData("\"1\"")]
    public async Task A_position_acknowledges_several_messages_only_on_request(string position)
    {
        await using var rig = await StartAsync(new());
        using var http = rig.Client();

        Assert.Equal((400, "query-invalid"), await PutAsync(http, position));
        Assert.Equal(
            0, Assert.Single(await rig.Node.SubscriptionsAsync(new("news"), default)).Position);

        Assert.Equal((200, ""), await PutAsync(http, position, "?all=true"));
        Assert.Equal("2.0", await FirstIdAsync(http, Stream));
    }

    [Fact]
    [Row("G13")]
    public async Task A_half_read_entry_is_listed_and_counts_as_lag()
    {
        await using var rig = await StartAsync(new());
        using var http = rig.Client();

        var reset = await PutAsync(http, "\"1.2\"");
        var half = await http.GetStringAsync("/subscriptions");
        await PutAsync(http, "\"1.11\"");
        var whole = await http.GetStringAsync("/subscriptions");

        Assert.Equal((200, ""), reset);
        Assert.Contains(
            "\"position\":0,\"lag\":2,\"payloads\":3,\"lagMessages\":", half,
            StringComparison.Ordinal);
        Assert.Contains(
            "\"position\":1,\"lag\":1,\"lagMessages\":", whole, StringComparison.Ordinal);
    }

    [Fact]
    [Row("G13")]
    public async Task An_id_that_no_event_has_is_refused_and_moves_nothing()
    {
        await using var rig = await StartAsync(new());
        using var http = rig.Client();

        Assert.Equal((409, "position-ahead"), await PutAsync(http, "\"1.12\""));
        Assert.Equal((409, "position-ahead"), await PutAsync(http, "\"3.0\""));
        Assert.Equal((409, "position-ahead"), await PutAsync(http, "-1"));
        foreach (var position in new[] { "\"0.0\"", "\"1.\"", "1e0", "true", "[1]", "\"\\ud800\"" })
        {
            Assert.Equal((400, "body-invalid"), await PutAsync(http, position));
        }

        Assert.Equal("1.0", await FirstIdAsync(http, Stream));
    }

    [Fact]
    [Row("G13")]
    public async Task An_entry_that_is_erased_when_half_read_can_still_be_acknowledged()
    {
        await using var rig = await StartAsync(new());
        using var http = rig.Client();
        await PutAsync(http, "\"1.4\"");
        await rig.Node.EraseAsync(
            (await rig.Node.ReadAsync(new("news"), 0, 1, default))[0].Entry.Id, force: true);

        Assert.Equal("1.0", await FirstIdAsync(http, Stream));
        Assert.Equal((200, ""), await PutAsync(http, "\"1.5\""));
        Assert.Equal(
            1, Assert.Single(await rig.Node.SubscriptionsAsync(new("news"), default)).Position);
    }

    [Fact]
    public async Task A_view_token_reads_everything_and_changes_no_subscription()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-view-tests-");
        var (path, tokens) = ApiRig.Tokens(folder.FullName);
        var token = AccessToken.Draw();
        new TokenFile(path).Add(new("viewer", Scopes.Parse("view")!.Value,
            AccessToken.HashOf(token)));
        await using var rig = await StartAsync(new() { Tokens = path });
        using var viewer = rig.Client(token);

        Assert.Equal("1.1", await FirstIdAsync(viewer, "/topics/news/stream?after=1.0"));
        Assert.Null(await FirstIdAsync(viewer, "/dashboard/stream"));
        Assert.Equal((403, "scope-missing"), await PutAsync(viewer, "2"));
        Assert.Equal(
            (403, "scope-missing"), await ApiAnswer.ReadAsync(await viewer.GetAsync(Stream)));
        Assert.Equal((403, "scope-missing"), await ApiAnswer.ReadAsync(
            await viewer.PostAsync("/topics/news/entries", new StringContent("x"))));
        Assert.Empty(await rig.Node.SubscriptionsAsync(new("news"), default));
        Assert.Equal((200, ""), await PutAsync(rig.Client(tokens["read"]), "2"));
        folder.Delete(recursive: true);
    }

    /// <summary>Starts a node with an entry of the payloads 0 to 11, and an entry of 12.</summary>
    internal static async Task<ApiRig> StartAsync(ApiSettings settings)
    {
        var rig = await ApiRig.StartAsync(settings);
        await rig.Node.PublishAsync(
            new("news"),
            [.. Enumerable.Range(0, 12).Select(i => new Payload(Encoding.UTF8.GetBytes($"{i}")))],
            default);
        await rig.Node.PublishAsync(new("news"), "12"u8.ToArray(), default);
        return rig;
    }

    private static async Task<(int Status, string Code)> PutAsync(
        HttpClient http, string position, string query = "")
    {
        using var body = new StringContent($"{{\"position\":{position}}}");
        using var response = await http.PutAsync(Subscription + query, body);
        return await ApiAnswer.ReadAsync(response);
    }

    private static async Task<string?> FirstIdAsync(HttpClient http, string path)
    {
        await using var body = await http.GetStreamAsync(path);
        return (await SseParser.Create(body).EnumerateAsync().FirstAsync()).EventId;
    }
}
