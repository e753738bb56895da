using System.Text;
using System.Text.Json.Nodes;
using Gossip.Actors.Protocol;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Warnings of a publish, idempotency keys and filters, by command and over HTTP.
/// </summary>
[Slow]
public sealed class PublishWarningTests : IAsyncLifetime
{
    private ApiRig _rig = null!;

    public async Task InitializeAsync() => _rig = await ApiRig.StartAsync(new());

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task The_command_says_how_much_of_a_batch_it_has_written()
    {
        Assert.DoesNotContain("warning", (await PublishAsync("x", "a", "b")).Error);

        var longer = await PublishAsync("x", "a", "b", "c");
        Assert.Matches("^published 1 message, .* already published 2 more", longer.Output);
        Assert.Contains("warning: This message id had already published some", longer.Error);

        var shorter = await PublishAsync("x", "a");
        Assert.StartsWith("nothing was written", shorter.Output);
        Assert.Contains("a longer batch", shorter.Error);

        var part = await PublishAsync("x#1", "b");
        Assert.Equal(ExitCode.Refused, part.Code);
        Assert.Contains("already used by a batch", part.Error);
    }

    [Fact]
    public async Task A_batch_with_invalid_subjects_and_an_empty_key_is_accepted_with_warnings()
    {
        using var batch = new StringContent(
            $$$"""
            {"data":"1","headers":{"subject":"orders.new yörk"}}
            {"data":"2","headers":{"subject":"{{{new string('a', 50_000)}}}"}}
            """,
            Encoding.UTF8, "application/x-ndjson");

        using var response =
            await _rig.Client().PostAsync("/topics/news/entries?partition-key=", batch);

        response.EnsureSuccessStatusCode();
        Assert.Collection(
            response.Headers.GetValues("Gossip-Warning"),
            warning => Assert.Contains("not a valid subject", warning),
            warning => Assert.Contains("partition-key of a message is empty", warning));
        var messages = await _rig.Node.SubscribeAsync<string>("news").Take(2).ToListAsync();
        Assert.All(messages, message => Assert.Equal(["subject"], message.Headers.Keys));
    }

    [Fact]
    public async Task Streams_and_pages_have_the_idempotency_keys_of_the_library()
    {
        var copy = new Payload("x"u8.ToArray(), [new("message-id", "1"), new("subject", "a")]);
        await _rig.Node.PublishAsync(new TopicName("news"), [new("y"u8.ToArray()), copy, copy]);
        await _rig.Node.PublishAsync("news", "z");
        var keys = await _rig.Node.SubscribeAsync<string>("news").Take(3)
            .Select(message => message.IdempotencyKey).ToArrayAsync();

        var lines = (await RunAsync("tail", "news", "--no-follow", "--json")).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(keys, lines.Select(line => $"{JsonNode.Parse(line)!["idempotencyKey"]}"));
        Assert.Equal([keys[0], keys[1], keys[1]], await KeysOfPageAsync(""));
        Assert.Equal([keys[1], keys[1]], await KeysOfPageAsync("?subject=a"));

        async Task<IEnumerable<string>> KeysOfPageAsync(string query) =>
            JsonNode.Parse(await _rig.Client().GetStringAsync($"/topics/news/entries{query}"))!
                ["entries"]![0]!["idempotencyKeys"]!.AsArray().Select(key => $"{key}");
    }

    [Theory]
    [InlineData("a.1 b.1", "--subject", "a.*", "--subject", "b.>")]
    [InlineData("a.1 b.1", "--subject", "a.*", "--subject", "b.>", "--name", "n")]
    [InlineData("a.1 b.1", "--subject", "a.*", "--subject", "b.>", "--group", "g")]
    [InlineData("a.1 c.1 b.1", "--header", "Content-Type=text/plain")]
    [InlineData("a.1 c.1 b.1", "--header", "content-type = text/plain")]
    public async Task A_tail_takes_several_patterns_and_any_spelling_of_a_header(
        string expected, params string[] filter)
    {
        foreach (var subject in new[] { "a.1", "c.1", "b.1" })
        {
            await RunAsync(
                "publish", "news", "--message", subject, "--subject", subject,
                "--content-type", "text/plain", "--partition-key", "k");
        }

        var tail = await RunAsync(["tail", "news", "--no-follow", .. filter]);

        Assert.Equal(expected, tail.Output.ReplaceLineEndings(" ").TrimEnd());
    }

    private Task<(int Code, string Output, string Error)> PublishAsync(
        string id, params string[] texts) => RunAsync(
        [
            "publish", "news", "--message-id", id,
            .. texts.SelectMany(text => new[] { "--message", text }),
        ]);

    private async Task<(int Code, string Output, string Error)> RunAsync(params string[] command) =>
        await InProcess.RunAsync([.. command, "--api", _rig.Server.Address]);
}
