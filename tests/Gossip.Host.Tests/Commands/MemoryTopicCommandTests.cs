using System.Text.Json.Nodes;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>The commands and the HTTP API with memory topics.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryTopicCommandTests
{
    private const string Topic = "memory:room/1";

    [Fact]
    public async Task A_memory_topic_is_joined_written_listed_and_left()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await RunAsync(rig, "topics", "join", Topic);
        await RunAsync(rig, "publish", Topic, "--message", "21.5");
        var entries = await rig.Client().GetStringAsync("/topics/memory:room%2F1/entries");
        var created = await RunAsync(rig, "topics", "create", "memory:presence");
        var policy = await RunAsync(rig, "topics", "policy", created.Split('\'')[1]);
        Assert.Contains("keeps: entries only in memory", policy, StringComparison.Ordinal);

        var list = await RunAsync(rig, "topics", "--wide");
        var shown = JsonNode.Parse(await RunAsync(rig, "topics", "show", Topic))!;

        Assert.Contains("only in memory", list, StringComparison.Ordinal);
        Assert.Contains("1 m (retention.memory-keep)", list, StringComparison.Ordinal);
        Assert.Contains("memory:presence@did:key:", list, StringComparison.Ordinal);
        Assert.True((bool)shown["inMemory"]!);
        Assert.Contains("21.5", entries, StringComparison.Ordinal);
        await RunAsync(rig, "topics", "leave", Topic);
    }

    [Theory]
    [InlineData("kv put memory:x key value")]
    [InlineData("latest put memory:x key value")]
    [InlineData("publish memory:x --message late --delay 1h")]
    public async Task A_command_that_needs_a_disk_is_refused(string command)
    {
        await using var rig = await ApiRig.StartAsync(new());
        await RunAsync(rig, "topics", "join", "memory:x");

        var (code, _, error) =
            await InProcess.RunAsync([.. command.Split(' '), "--api", rig.Server.Address]);

        Assert.NotEqual(0, code);
        Assert.Contains("The memory topic 'memory:x' cannot", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv put memory:x key value")]
    [InlineData("latest put memory:x key value")]
    [InlineData("latest enable memory:x")]
    public async Task A_refused_write_does_not_join_the_topic(string command)
    {
        await using var rig = await ApiRig.StartAsync(new());

        var (code, _, _) =
            await InProcess.RunAsync([.. command.Split(' '), "--api", rig.Server.Address]);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Null(rig.Node.Find(new("memory:x")));
    }

    [Theory]
    [InlineData("DELETE", "delayed/id")]
    [InlineData("POST", "latest/enable")]
    [InlineData("PUT", "latest/values/a")]
    public async Task The_refusal_is_a_conflict_in_http(string method, string route)
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync("memory:x", "without a key");

        using var response =
            await rig.Client().SendAsync(new(new(method), $"/topics/memory:x/{route}"));

        Assert.Equal((409, "topic-in-memory"), await ApiAnswer.ReadAsync(response));
    }

    [Fact]
    public void A_topic_actor_in_the_settings_is_refused()
    {
        Assert.Null(TopicActorReference.Parse("memory:x=Words.dll:Words.Count", out var reason));
        Assert.Contains("The memory topic", reason, StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(ApiRig rig, params string[] arguments)
    {
        var (code, output, error) =
            await InProcess.RunAsync([.. arguments, "--api", rig.Server.Address]);
        Assert.True(code == 0, error);
        return output;
    }
}
