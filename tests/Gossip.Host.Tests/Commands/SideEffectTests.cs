using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Commands;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary>A command changes only what it names, and reading changes nothing.</summary>
[Row("G57")]
[Slow]
public sealed class SideEffectTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task Terms_that_are_left_out_stay()
    {
        await using var rig = await StartOnDiskAsync(new());
        var topic = $"plans@{rig.Node.Did}";
        await RunAsync(
            rig, "topics create plans --kind trust-gated --min-trust 0.5 --keep-seconds 7200");

        var changed = await RunAsync(rig, $"topics terms {topic} --keep-bytes 5000000");
        var reset = await RunAsync(rig, $"topics terms {topic} --kind private --keep-seconds 0");

        Assert.Matches(
            "(?s)trust-gated, minimum score 0.5.*7200 s, at most 5000000 bytes", changed.Output);
        Assert.Matches("(?s)kind:  private\n.*keeps: 5000000 bytes", reset.Output);
    }

    [Fact]
    public async Task Tail_joins_a_topic_only_on_request_and_answers_after_the_catch_up()
    {
        await using var peers = new Cluster();
        var holder = await peers.StartAsync("holder", null);
        await holder.PublishManyAsync("orders", [.. Enumerable.Range(1, 300).Select(n => $"{n}")]);
        await using var rig = await ApiRig.StartAsync(new(), with: options => options with
        {
            Bootstrap = [holder.Address!],
            Times = options.Times with { CatchUpTimeout = GossipProcess.Deadline },
        });

        var refused = await RunAsync(rig, "tail orders -n 1 --no-follow");
        Assert.Equal(ExitCode.Refused, refused.Code);
        Assert.Null(rig.Node.Find(new("orders")));

        Assert.Equal("300\n", (await RunAsync(rig, "tail orders -n 1 --no-follow --join")).Output);
    }

    [Fact]
    public async Task Tail_waits_for_a_topic_that_does_not_exist_yet()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var output = new StringWriter();
        using var notes = new StringWriter();
        var tail = GossipCommand.RunAsync(
            ["tail", "later", "--from", "now", "--count", "1", "--api", rig.Server.Address],
            new(isJson => new(output, notes, isJson)));
        await Cluster.UntilAsync(
            () => Task.FromResult(notes.GetStringBuilder().Length > 0), () => "it does not wait");
        Assert.Null(rig.Node.Find(new("later")));

        await rig.Node.PublishAsync("later", "first");

        Assert.Equal(ExitCode.Done, await tail.WaitAsync(GossipProcess.Deadline));
        Assert.Equal("first\n", $"{output}");
    }

    [Fact]
    public async Task A_view_token_starts_no_keys_and_sees_them_once_they_exist()
    {
        var (path, tokens) = ApiRig.Tokens(_data.FullName);
        var token = AccessToken.Draw();
        new TokenFile(path).Add(
            new("viewer", Scopes.Parse("view")!.Value, AccessToken.HashOf(token)));
        await using var rig = await StartOnDiskAsync(new() { Tokens = path });
        var viewer = rig.Client(token);
        await rig.Node.PublishAsync("news", "no event");

        foreach (var route in new[] { "keys", "keys/a", "counters/a", "sets/a" })
        {
            await viewer.GetStringAsync($"/topics/news/{route}");
        }

        await using var values = SseParser
            .Create(await viewer.GetStreamAsync("/topics/news/watch/a"))
            .EnumerateAsync().GetAsyncEnumerator();
        Assert.Null(await NextAsync());
        Assert.Empty(rig.Node.Actors());

        await rig.Client(tokens["publish"]).PutAsync("/topics/news/keys/a", new StringContent("1"));
        Assert.Equal("1", await NextAsync());
        Assert.Contains("\"1\"", await viewer.GetStringAsync("/topics/news/keys/a"));

        async Task<string?> NextAsync()
        {
            Assert.True(await values.MoveNextAsync().AsTask().WaitAsync(GossipProcess.Deadline));
            return (string?)JsonNode.Parse(values.Current.Data)!["value"];
        }
    }

    [Fact]
    public async Task Old_events_in_a_long_topic_prevent_a_purge_and_latest_values()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var news = new TopicName("news");
        Payload stored = new("[[\"written\",{}]]"u8.ToArray())
        {
            Headers = [new(Payload.EntityHeader, "kv/a")],
        };
        await rig.Node.PublishAsync(news, [stored], default);
        for (var i = 0; i < 1100; i++)
        {
            await rig.Node.PublishAsync(news, "later"u8.ToArray(), default);
        }

        var purge = await Assert.ThrowsAsync<GossipException>(
            () => rig.Node.PurgeTopicAsync("news", force: true));
        var latest = await Assert.ThrowsAsync<GossipException>(
            () => rig.Node.OpenLatestAsync("news", new() { AllowMessagesWithoutKey = true }));

        Assert.Equal(("removal-refused", "latest-topic-conflict"), (purge.Code, latest.Code));
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(
        ApiRig rig, string command) =>
        InProcess.RunAsync([.. command.Split(' '), "--api", rig.Server.Address]);

    private Task<ApiRig> StartOnDiskAsync(ApiSettings http) => ApiRig.StartAsync(
        http,
        with: options => options with { DataDirectory = Path.Combine(_data.FullName, "node") });
}
