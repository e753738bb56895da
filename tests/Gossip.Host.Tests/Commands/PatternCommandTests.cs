using System.Net;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip tail</c> and <c>gossip work</c> with patterns.</summary>
[Slow]
public sealed class PatternCommandTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;
    private ApiRig _rig = null!;

    private GossipNode Hub => _rig.Node;

    private string Tokens => Path.Combine(_folder, "api.tokens");

    /// <summary>Only its owner can read a temporary file, as the command requires.</summary>
    private string TokenFile { get; } = Path.GetTempFileName();

    private string[] Connection => ["--api", _rig.Server.Address, "--token-file", TokenFile];

    public async Task InitializeAsync()
    {
        await UseNewTokenAsync();
        _rig = await ApiRig.StartAsync(new() { Tokens = Tokens });
    }

    public async Task DisposeAsync()
    {
        await _rig.DisposeAsync();
        File.Delete(TokenFile);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Topics_are_printed_in_turns_and_each_in_its_order()
    {
        string[] backlog = [.. Enumerable.Range(0, 1200).Select(number => $"{number}")];
        await Hub.CreateTopicAsync("site/a", backlog);
        var quiet = await Hub.CreateTopicAsync("site/b", "urgent");
        await Hub.CreateTopicAsync("other", "not matched");

        string[] expected =
            [.. backlog[..PatternTail.TurnMax], "urgent", .. backlog[PatternTail.TurnMax..]];
        Assert.Equal(expected, await TailAsync("--no-follow"));
        var last = await TailAsync("--no-follow", "--last", "1", "--json");
        Assert.Equal(quiet, JsonElement.Parse(last[1]).GetProperty("topic").GetString());
    }

    [Fact]
    public async Task A_tail_follows_new_messages_and_reads_later_topics_in_full()
    {
        var first = await Hub.CreateTopicAsync("site/a", "skipped", "a1");
        using var tail = GossipProcess.Start(["tail", Hub.Sites(), "--last", "1", .. Connection]);
        Assert.Equal("a1", await tail.ReadLineAsync());

        await Hub.CreateTopicAsync("site/b", "b1", "b2");
        Assert.Equal("b1", await tail.ReadLineAsync());
        Assert.Equal("b2", await tail.ReadLineAsync());
        await Hub.LeaveTopicAsync($"site/b@{Hub.Did}", force: true);
        await Hub.PublishAsync(first, "a2");
        Assert.Equal("a2", await tail.ReadLineAsync());
    }

    [Theory]
    [InlineData("--name")]
    [InlineData("--group")]
    public async Task The_progress_is_kept_for_each_topic(string option)
    {
        var first = await Hub.CreateTopicAsync("site/a", "a1");
        await Hub.CreateTopicAsync("site/b", "b1");
        await Hub.CreateTopicAsync("site/empty");
        Assert.Equal(["a1", "b1"], (await TailAsync(option, "x", "--no-follow")).Order());

        await Hub.PublishAsync(first, "a2");
        Assert.Equal(["a2"], await TailAsync(option, "x", "--count", "1"));
    }

    [ShellFact("true")]
    public async Task The_program_of_a_worker_is_told_the_topic_of_each_message()
    {
        string[] topics =
            [await Hub.CreateTopicAsync("site/a", "a"), await Hub.CreateTopicAsync("site/b", "b")];
        var file = Path.Combine(_folder, "topics");

        await RunAsync(
        [
            "work", Hub.Sites(), "--group", "g", "--count", "2", .. Connection,
            "--", "sh", "-c", "echo $MESSAGE_TOPIC >>\"$0\"", file,
        ]);

        Assert.Equal(topics, (await File.ReadAllLinesAsync(file)).Order());
    }

    [Fact]
    public async Task A_limited_token_gets_only_its_own_topics()
    {
        string[] own =
            [await Hub.CreateTopicAsync("site/a", "a"), await Hub.CreateTopicAsync("site/b", "b")];
        await Hub.CreateTopicAsync("site/ab", "secret");
        var client = _rig.Client(await UseNewTokenAsync("--topic", string.Join(',', own)));
        await Cluster.UntilAsync(
            async () => (await client.GetAsync("/version")).IsSuccessStatusCode,
            () => "the token was not loaded");

        Assert.Equal(["a", "b"], await TailAsync("--no-follow"));
        Assert.Equal(["a", "b"], (await TailAsync("--no-follow", "--group", "g")).Order());
        Assert.Equal(own, Hub.Groups.List().Select(group => group.Topic));
        using var other =
            await client.PostAsync(NodeClient.Path($"site/ab*@{Hub.Did}", "/groups/g/fetch"), null);
        Assert.Equal(HttpStatusCode.Forbidden, other.StatusCode);
    }

    [Theory]
    [InlineData("site/*", "needs one owner")]
    [InlineData("site/*", "needs one owner", "--group", "g")]
    [InlineData(null, "cannot start at", "--from", "7")]
    [InlineData(null, "cannot start at", "--from", "7", "--group", "g")]
    public async Task A_mistake_is_explained(string? pattern, string reason, params string[] more)
    {
        var (code, _, error) =
            await InProcess.RunAsync(["tail", pattern ?? Hub.Sites(), .. more, .. Connection]);

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains(reason, error);
    }

    private static async Task<string[]> RunAsync(string[] arguments)
    {
        var (code, output, error) = await InProcess.RunAsync(arguments);
        Assert.True(code == ExitCode.Done, error);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private Task<string[]> TailAsync(params string[] options) =>
        RunAsync(["tail", FleetTopics.AllSites, .. options, .. Connection]);

    private async Task<string> UseNewTokenAsync(params string[] limit)
    {
        var lines =
            await RunAsync(["token", "create", "--tokens", Tokens, "--scope", "read", .. limit]);
        await File.WriteAllTextAsync(TokenFile, lines[0]);
        return lines[0];
    }
}
