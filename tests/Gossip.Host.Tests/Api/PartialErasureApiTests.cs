using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>Erasing a message or a key with the command, and reading what is left.</summary>
[Slow]
[Row("G57")]
public sealed class PartialErasureApiTests
{
    private const string Key = "ann & ü/?";

    [Fact]
    public async Task The_command_erases_a_key_or_a_message_and_the_others_keep_their_indexes()
    {
        await using var rig = await ApiRig.StartAsync(new());
        string[] keys = [Key, "bob", "eve", "joe", Key];
        var receipts = await rig.Node.PublishBatchAsync(
            "news",
            keys.Select(key => OutgoingMessage.Of($"of {key}") with { PartitionKey = key }));
        var entry = receipts[0].Id.Split(':')[0];

        var bare = await RunAsync("erase", entry);
        var byKey = await RunAsync("erase", "news", "--partition-key", Key);
        var byId = await RunAsync("erase", receipts[2].Id);

        Assert.NotEqual(0, bare.Code);
        Assert.Contains("has 5 messages", bare.Error, StringComparison.Ordinal);
        Assert.Equal(
            "erased 2 messages, 0 delayed messages and 0 dead letters", byKey.Output.Trim());
        Assert.Equal($"erased {receipts[2].Id}", byId.Output.Trim());
        var tail = await RunAsync("tail", "news", "--from", "0", "--no-follow", "--json");
        Assert.Equal(
            [(1, "of bob"), (3, "of joe")],
            from line in tail.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let item = JsonNode.Parse(line)!
            where item["data"] is not null
            select ((int)item["index"]!, (string)item["data"]!));
        using var http = new HttpClient { BaseAddress = new(rig.Server.Address) };
        var page = JsonNode.Parse(
            await http.GetStringAsync(new Uri("/topics/news/entries", UriKind.Relative)))!;
        Assert.Equal(
            [1, 3], page["entries"]![0]!["payloads"]!.AsArray().Select(p => (int)p!["index"]!));
        Assert.Equal(0, (await RunAsync("erase", entry, "--force")).Code);
        Assert.Empty(await rig.Node.SubscribeAsync<string>("news", new() { StopAtEnd = true })
            .ToListAsync());

        async Task<(int Code, string Output, string Error)> RunAsync(params string[] words) =>
            await InProcess.RunAsync([.. words, "--api", rig.Server.Address]);
    }

    [Fact]
    public async Task The_command_lists_what_it_could_not_erase_and_fails()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var options = new PublishOptions { PartitionKey = "ann" };
        await rig.Node.PublishAsync("news", "plain", options);
        var value = await rig.Node.PublishAsync(
            "news", "1.20",
            options with { Headers = new Dictionary<string, string> { ["gossip-key"] = "apple" } });

        var (code, _, error) = await InProcess.RunAsync(
            "erase", "news", "--partition-key", "ann", "--api", rig.Server.Address);

        Assert.NotEqual(0, code);
        Assert.Contains("has erased 1 message,", error, StringComparison.Ordinal);
        Assert.Contains(value.Id, error, StringComparison.Ordinal);
    }
}
