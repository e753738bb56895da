using System.Net;
using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Host.Contracts;
using Gossip.Host.Server;
using Gossip.Tests;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Node;

/// <summary>What does an operator see of peers, and what can it decide of them?</summary>
[Row("D13")]
[Slow]
public sealed class PeersTests : IDisposable
{
    /// <summary>The real thing costs a process each; twenty are cut off without one.</summary>
    private const int Lives = 4;

    private readonly string _data =
        Directory.CreateTempSubdirectory("gossip-peers-tests-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task A_banned_peer_is_listed_with_its_reason_and_a_pardon_lets_it_in()
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            Topics = [new("news")],
            Times = RigDefaults.Times,
        };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), NullLoggerFactory.Instance,
            TimeProvider.System, default);
        var keys = P256Signer.Generate();
        for (var i = 0; i < 3; i++)
        {
            await using var peer = await HostilePeer.MeetAsync(node, keys);
            await peer.TrySendAsync([0xff, 0xff]);
            await peer.EndAsync();
        }

        await using (var away = await HostilePeer.ConnectAsync(node, keys))
        {
            away.Listen();
            await away.SayAsync(away.Hello());
            Assert.Equal(GoodbyeCode.Banned, await away.EndAsync());
        }

        var shown = await RunAsync(ExitCode.Done, "peers", "--api", api.Address);
        Assert.Contains($"{keys.Self} is banned until", shown, StringComparison.Ordinal);
        Assert.Contains("protocol-abuse", shown, StringComparison.Ordinal);
        Assert.Contains($"gossip peers pardon {keys.Self}", shown, StringComparison.Ordinal);
        var listed = JsonElement.Parse(
            await RunAsync(ExitCode.Done, "peers", "--json", "--api", api.Address))
            .GetProperty("peers")[0].GetProperty("reputation");
        Assert.Equal("banned", listed.GetProperty("standing").GetString());
        Assert.InRange(listed.GetProperty("score").GetDouble(), 90, 100);
        Assert.Equal(3, listed.GetProperty("reasons").GetArrayLength());

        var said = await RunAsync(
            ExitCode.Done, "peers", "pardon", keys.Self.ToString(), "--api", api.Address);
        Assert.Contains(
            "is pardoned; its previous standing was banned", said, StringComparison.Ordinal);
        await (await HostilePeer.MeetAsync(node, keys)).DisposeAsync();
    }

    [Fact]
    public async Task A_block_is_kept_over_a_SIGKILL_and_lifted_by_name()
    {
        var did = P256Signer.Generate().Self.ToString();
        using (var node = await GossipProcess.StartNodeAsync(_data))
        {
            var said = JsonElement.Parse(await RunAsync(
                ExitCode.Done, "peers", "block", did, "--reason", "spoils the mood",
                "--json", "--data", _data));
            Assert.Equal((did, "blocked"), (
                said.GetProperty("did").GetString(), said.GetProperty("decided").GetString()));
            await node.KillAsync();
        }

        using var again = await GossipProcess.StartNodeAsync(_data);
        var shown = await RunAsync(ExitCode.Done, "peers", "--data", _data);
        Assert.Contains(
            $"{did} is blocked by the operator: spoils the mood", shown, StringComparison.Ordinal);
        await RunAsync(ExitCode.Done, "peers", "unblock", did, "--data", _data);
        using var http = new HttpClient { BaseAddress = new(again.Api) };
        var none = await http.GetFromJsonAsync<JsonElement>("/peers");
        Assert.Equal(0, none.GetProperty("peers").GetArrayLength());
    }

    [Fact]
    public async Task What_cannot_be_decided_is_refused_with_a_reason()
    {
        using var node = await GossipProcess.StartNodeAsync(_data);
        await RunAsync(ExitCode.Usage, "peers", "pardon", "did:key:zNobody", "--data", _data);
        await RunAsync(ExitCode.Refused, "peers", "block", node.Did, "--data", _data);
        using var http = new HttpClient { BaseAddress = new(node.Api) };
        var did = P256Signer.Generate().Self;
        foreach (var body in new[] { "{\"why\":1}", "{\"reason\":", "[]" })
        {
            using var content = new StringContent(body, Encoding.UTF8);
            using var answer = await http.PostAsync($"/peers/{did}/block", content);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
            Assert.Contains("body-invalid", await answer.Content.ReadAsStringAsync(),
                StringComparison.Ordinal);
        }

        using var empty = await http.PostAsync($"/peers/{did}/block", null);
        Assert.Equal(HttpStatusCode.OK, empty.StatusCode);
    }

    [Fact]
    [Row("D4")]
    public async Task A_peer_that_is_killed_is_accepted_at_once_and_loses_no_trust()
    {
        using var seed = await GossipProcess.StartNodeAsync(_data, "--topic", "news");
        using var http = new HttpClient { BaseAddress = new(seed.Api) };
        var data = Path.Combine(_data, "member");
        for (var life = 1; life <= Lives; life++)
        {
            using var member = await GossipProcess.StartReadyAsync(
                "member", "--json", "--data", data, "--listen", "127.0.0.1:0",
                "--api", "127.0.0.1:0", "--bootstrap", seed.Listen, "--topic", "news");
            using var its = new HttpClient { BaseAddress = new(member.Api) };
            using var content = new StringContent($"life {life}");
            using var published = await its.PostAsync(
                "/topics/news/entries?acks=peers(1)&acks-timeout=25s", content);
            Assert.Equal(HttpStatusCode.OK, published.StatusCode);
            await member.KillAsync();
        }

        var peers = await http.GetFromJsonAsync<JsonElement>("/peers");
        Assert.All(peers.GetProperty("peers").EnumerateArray(), peer =>
        {
            var reputation = peer.GetProperty("reputation");
            Assert.Equal("good", reputation.GetProperty("standing").GetString());
            Assert.Equal(0, reputation.GetProperty("reasons").GetArrayLength());
        });
    }

    /// <summary>It hangs, is removed as dead, and goes on: then it joins anew, by itself.</summary>
    [Fact]
    [Row("G9")]
    public async Task A_member_that_was_removed_in_error_starts_anew_and_joins_again()
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            Topics = [new("news")],
            Times = new()
            {
                PingInterval = TimeSpan.FromMilliseconds(200),
                IdleTimeout = TimeSpan.FromSeconds(2),
            },
        };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        await using var api = await ApiServer.StartAsync(
            node, new(options, "127.0.0.1:0"), NullLoggerFactory.Instance,
            TimeProvider.System, default);
        using var member = await GossipProcess.StartReadyAsync(
            "member", "--json", "--data", _data, "--api", "127.0.0.1:0",
            "--bootstrap", node.Address!, "--topic", "news");
        await UntilAsync(node, peer => peer is { State: "connected", Member.Status: "up" });

        // Up here says nothing of the member: one that has not read its welcome just joins again.
        using var its = new HttpClient { BaseAddress = new(member.Api) };
        await Cluster.UntilAsync(
            async () => (await its.GetFromJsonAsync<JsonElement>("/peers"))
                .GetProperty("cluster").GetString() == "up",
            () => "it does not know that it is up");
        await member.SignalAsync("STOP");
        await UntilAsync(node, peer => peer.State != "connected");
        var removed = JsonDocument.Parse(await RunAsync(
            ExitCode.Done, "peers", "remove", member.Listen, "--json", "--api", api.Address));
        Assert.Equal(member.Listen, removed.RootElement.GetProperty("address").GetString());
        await UntilAsync(node, peer => peer.Member is null);

        await member.SignalAsync("CONT");
        Assert.Contains(member.Listen, await member.ReadLineAsync(), StringComparison.Ordinal);
        await UntilAsync(node, peer => peer is { State: "connected", Member.Status: "up" });
        Assert.Equal(ExitCode.Done, await member.TerminateAsync("INT"));
    }

    /// <summary>Of the one other node that it knows; none left is as good as null.</summary>
    private static async Task UntilAsync(GossipNode node, Func<PeerView, bool> condition)
    {
        using var late = new CancellationTokenSource(GossipProcess.Deadline);
        while (!condition(node.Peers().FirstOrDefault() ?? new(null, "", "away", 0, 0, 0, null)))
        {
            await Task.Delay(
                TimeSpan.FromMilliseconds(20), TimeProvider.System, late.Token);
        }
    }

    private static async Task<string> RunAsync(int code, params string[] arguments)
    {
        var (ended, output, error) = await InProcess.RunAsync(arguments);
        Assert.True(code == ended, $"exit {ended}: {output}{error}");
        return output;
    }
}
