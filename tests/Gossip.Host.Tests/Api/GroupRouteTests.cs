using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>Checks consumer groups over HTTP.</summary>
[Row("G23")]
[Slow]
public sealed class GroupRouteTests : IDisposable
{
    private const string Group = "/topics/news/groups/g";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-group-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Messages_are_delivered_until_they_are_acknowledged()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var http = rig.Client();
        await PostAsync(http, "/topics/news/entries?partition-key=k", "a");
        await PostAsync(http, "/topics/news/entries?partition-key=k", "b");

        var first = await FetchAsync(http, "");
        Assert.Equal(("a", 1, "k"), (first.Data, first.Attempt, first.Headers!["partition-key"]));
        Assert.Equal(1, await SettleAsync(http, "extend", first));
        Assert.Equal(1, await SettleAsync(http, "release", first));
        Assert.Equal(0, await SettleAsync(http, "acknowledge", first));
        Assert.Equal(0, await SettleAsync(http, "extend", first));

        var released = await FetchAsync(http, "");
        Assert.Equal((first.Id, 1), (released.Id, released.Attempt));
        Assert.Equal(1, await SettleAsync(http, "reject", released));

        // This client disappears with the message.
        var rejected = await FetchAsync(http, ",\"ackTimeoutSeconds\":1");
        Assert.Equal((first.Id, 2), (rejected.Id, rejected.Attempt));
        var expired = await FetchAsync(http, "");
        Assert.Equal((first.Id, 3), (expired.Id, expired.Attempt));
        Assert.Equal(1, await SettleAsync(http, "acknowledge", expired));
        Assert.Equal("b", (await FetchAsync(http, ",\"ackTimeoutSeconds\":1")).Data);

        await Cluster.UntilAsync(
            () => Task.FromResult(rig.Node.Groups.Find("news", "g")!.Workers.Count == 0),
            () => "the worker stays without clients");
        Assert.Contains("\"lag\":1,", await http.GetStringAsync(Group));
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(5, 1)]
    public void An_answer_is_limited_in_bytes_but_is_never_empty(int mebibytes, int expected)
    {
        var message = new FetchedMessage(1, 1, new(new byte[mebibytes << 20]));
        Assert.Equal(
            expected, SharedGroupWorker.FirstThatFit(Enumerable.Repeat(message, 9)).Length);
    }

    [Fact]
    public async Task A_large_backlog_is_delivered_once_in_batches()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var http = rig.Client();
        for (var i = 0; i < 80; i++)
        {
            await PostAsync(http, "/topics/news/entries", new('x', 64 * 1024));
        }

        var ids = new List<string>();
        while (ids.Count < 80)
        {
            var messages = (await PostAsync(http, $"{Group}/fetch", "{\"max\":500}"))["messages"]!
                .AsArray();
            ids.AddRange(messages.Select(message => (string)message!["id"]!));
            var tokens = string.Join(',', messages.Select(message => message!["token"]));
            await PostAsync(http, $"{Group}/acknowledge", $"{{\"tokens\":[{tokens}]}}");
        }

        Assert.Equal((80, 80), (ids.Count, ids.Distinct().Count()));
    }

    [Fact]
    public async Task A_client_that_leaves_hands_its_message_to_another_node()
    {
        await using var cluster = new Cluster(onDisk: false);
        var here = await cluster.StartAsync("a", null);
        var there = await cluster.StartAsync("b", null, here);
        await using var server = await ApiServer.StartAsync(
            here, new(here.Options, "127.0.0.1:0"), NullLoggerFactory.Instance,
            TimeProvider.System, default);
        using var http = new HttpClient { BaseAddress = new(server.Address) };
        await here.PublishAsync("news", "a");
        await Cluster.ConvergeAsync(1, here, there);
        var held = await FetchAsync(http, ",\"ackTimeoutSeconds\":300");
        await using var other = await there.Groups.JoinAsync("news", "g");
        await Cluster.UntilAsync(
            () => Task.FromResult(here.Groups.Find("news", "g")!.Workers.Count == 2),
            () => "the other worker is unknown");

        Assert.False((bool)(await PostAsync(http, $"{Group}/leave", ""))["leaving"]!);
        await SettleAsync(http, "release", held);
        Assert.True((bool)(await PostAsync(http, $"{Group}/leave", ""))["leaving"]!);

        var moved = Assert.Single(await other.FetchAsync(1, GossipProcess.Deadline));
        Assert.Equal(held.Id, moved.Message.Id);
        await other.AcknowledgeAsync([moved.Token]);
    }

    [Fact]
    public async Task Bad_requests_and_missing_scopes_are_refused_and_create_nothing()
    {
        var (path, tokens) = ApiRig.Tokens(_folder);
        tokens["view"] = AccessToken.Draw();
        new TokenFile(path).Add(new("view", Scope.View, AccessToken.HashOf(tokens["view"])));
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        var cursor = new string('x', 30);
        (string Scope, string Path, string Body, string Code)[] cases =
        [
            .. "fetch acknowledge reject release extend leave reset retry".Split(' ')
                .Select(verb => ("view", $"{Group}/{verb}", "", "scope-missing")),
            .. "discard dead-letters/x/retry dead-letters/x/discard".Split(' ')
                .Concat(["failing/retry-now", "failing/give-up"])
                .Select(verb => ("read", $"{Group}/{verb}", "", "scope-missing")),
            ("read", $"{Group}/fetch", "{\"start\":{}}", "position-invalid"),
            ("read", $"{Group}/fetch", "{\"start\":{\"position\":\"9\"}}", "position-ahead"),
            ("read", $"{Group}/fetch", "{\"start\":{\"last\":-1}}", "body-invalid"),
            ("admin", $"{Group}/discard?all=true", "", "group-unknown"),
            ("admin", $"{Group}/failing/retry-now", "", "query-invalid"),
            ("admin", $"{Group}/failing/give-up?id=x", "", "group-unknown"),
            ("admin", $"{Group}/reset", "{\"since\":\"9:30\",\"create\":true}", "body-invalid"),
            ("admin", $"{Group}/reset", "{\"since\":\"2999-01-01\"}", "body-invalid"),
            ("admin", $"{Group}/reset", "{\"since\":\"1m\",\"last\":1}", "body-invalid"),
            ("admin", $"{Group}/reset", $"{{\"position\":\"{cursor}\",\"create\":true}}",
                "cursor-invalid"),
            ("read", $"{Group}/fetch", "{\"max\":501}", "body-invalid"),
            ("read", $"{Group}/fetch", "{\"waitSeconds\":51}", "body-invalid"),
            ("read", $"{Group}/fetch", "{\"ackTimeoutSeconds\":0}", "body-invalid"),
            ("read", $"{Group}/acknowledge", "{}", "body-invalid"),
            ("read", $"{Group}/acknowledge", "{\"tokens\":[1],\"error\":\"x\"}", "body-invalid"),
            ("read", $"{Group}/release", "{\"tokens\":[1],\"permanent\":true}", "body-invalid"),
            ("read", "/topics/news/groups/a%20b/fetch", "", "group-name"),
            ("read", "/topics/other/groups/g/fetch", "", "topic-unknown"),
            ("admin", $"{Group}/retry", "", "group-unknown"),
            ("admin", $"{Group}/reset", "{\"position\":\"start\"}", "group-unknown"),
            ("admin", $"{Group}/reset", "{\"position\":\"x\",\"create\":true}", "position-invalid"),
            ("admin", $"{Group}/reset", "{\"position\":\"9\",\"create\":true}", "position-ahead"),
        ];
        foreach (var (scope, route, body, code) in cases)
        {
            using var content = new StringContent(body);
            using var response = await rig.Client(tokens[scope]).PostAsync(route, content);
            var (_, error) = await ApiAnswer.ReadAsync(response);
            Assert.Equal((route, body, code), (route, body, error));
        }

        Assert.Equal("{\"groups\":[]}", await rig.Client(tokens["view"]).GetStringAsync("/groups"));

        await using var own = await rig.Node.Groups.JoinAsync("news", "g");
        using var taken = await rig.Client(tokens["read"]).PostAsync($"{Group}/fetch", null);
        Assert.Equal((409, "group-joined"), await ApiAnswer.ReadAsync(taken));
        using var forbidden = await rig.Client(tokens["read"]).DeleteAsync(Group);
        Assert.Equal((403, "scope-missing"), await ApiAnswer.ReadAsync(forbidden));
        using var inUse = await rig.Client(tokens["admin"]).DeleteAsync(Group);
        Assert.Equal((409, "group-in-use"), await ApiAnswer.ReadAsync(inUse));
        using var unknown =
            await rig.Client(tokens["admin"]).PostAsync($"{Group}/dead-letters/x/discard", null);
        Assert.Equal((404, "dead-letter-unknown"), await ApiAnswer.ReadAsync(unknown));
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string path, string body)
    {
        using var content = new StringContent(body);
        using var response = await http.PostAsync(path, content);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private static async Task<FetchedMessageShape> FetchAsync(HttpClient http, string more) =>
        Assert.Single(JsonSerializer.Deserialize(
            await PostAsync(http, $"{Group}/fetch", $"{{\"waitSeconds\":50{more}}}"),
            ApiJson.Shared.FetchedShape)!.Messages);

    private static async Task<int> SettleAsync(
        HttpClient http, string verb, FetchedMessageShape message) =>
        (int)(await PostAsync(http, $"{Group}/{verb}", $"{{\"tokens\":[{message.Token}]}}"))
            ["valid"]!;
}
