using System.Net;
using System.Text.Json;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary><c>gossip kv</c> and <c>gossip entity</c>, with a real node.</summary>
[Row("B16")]
[Slow]
public sealed class KeyValueTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_key_is_written_read_watched_and_deleted()
    {
        var data = _directory.FullName;

        // The first command waits for Akka.Persistence to start, as long as the machine takes.
        var config = Path.Combine(data, "node.conf");
        await File.WriteAllTextAsync(config, "gossip.times.acks-timeout = 1 m");
        using var node = await GossipProcess.StartNodeAsync(data, "--config", config);
        var put = await InProcess.RunAsync("kv", "put", "shop", "a/b", "blue", "--data", data);
        Assert.True(put.Code == 0, put.Error);
        var get = await InProcess.RunAsync("kv", "get", "shop", "a/b", "--data", data);
        Assert.Equal((0, "blue\n"), (get.Code, get.Output));
        var watch = await GossipProcess.RunAsync(
            "kv", "watch", "shop", "a/b", "--count", "1", "--json", "--data", data);
        Assert.Contains("\"value\":\"blue\"", watch.Output, StringComparison.Ordinal);
        var entity = await InProcess.RunAsync("entity", "shop", "kv", "a/b", "--data", data);
        Assert.Contains(
            "[[\"written\",{\"Value\":\"blue\"}]]", entity.Output, StringComparison.Ordinal);

        using var http = new HttpClient();
        var key = new Uri($"{node.Api}/topics/shop/keys/a%2Fb");
        using var deleted = await http.DeleteAsync(key);
        using var answer = JsonDocument.Parse(await deleted.Content.ReadAsStringAsync());
        Assert.Equal(JsonValueKind.Null, answer.RootElement.GetProperty("value").ValueKind);
        using var elsewhere = await http.GetAsync(new Uri($"{node.Api}/topics/other/keys/a"));
        Assert.Equal(HttpStatusCode.NotFound, elsewhere.StatusCode);
        var same = await InProcess.RunAsync(
            "entity", "shop", "kv", "a/b", "--diff", node.Api, "--data", data);
        Assert.Equal((0, "equal: 2 changes\n"), (same.Code, same.Output));
        using var apart = await GossipProcess.StartNodeAsync(
            Path.Combine(data, "apart"), "--config", config);
        await InProcess.RunAsync("kv", "put", "shop", "a/b", "red", "--api", apart.Api);
        var other = await InProcess.RunAsync(
            "entity", "shop", "kv", "a/b", "--diff", apart.Api, "--data", data);
        Assert.Equal(
            (1, "not in sync yet: 2 changes on this node, 1 on the other\n"),
            (other.Code, other.Output));
        using var garbled = await http.GetAsync(new Uri($"{key}?after=7"));
        Assert.Matches("after-invalid", await garbled.Content.ReadAsStringAsync());
        var none = await InProcess.RunAsync(
            "kv", "get", "shop", "a/b", "--data", data,
            "--after", answer.RootElement.GetProperty("position").GetString()!);
        Assert.Equal((1, ""), (none.Code, none.Output));
        await CountersAndSetsAsync(node.Api);
        await Task.WhenAll(node.TerminateAsync(), apart.TerminateAsync());
    }

    private static async Task CountersAndSetsAsync(string api)
    {
        (string Command, string Output)[] steps =
        [
            ("count shop n 5 --command-id a", "5\n"), ("count shop n 5 --command-id a", "5\n"),
            ("count shop n -7", "-2\n"), ("count shop n", "-2\n"),
            ("members shop n --add b --add a", "a\nb\n"), ("members shop n --remove a", "b\n"),
            ("members shop n", "b\n"),
        ];
        foreach (var (command, output) in steps)
        {
            var ran = await InProcess.RunAsync(["kv", .. command.Split(' '), "--api", api]);
            Assert.Equal((0, output, ""), (ran.Code, ran.Output, ran.Error));
        }
    }
}
