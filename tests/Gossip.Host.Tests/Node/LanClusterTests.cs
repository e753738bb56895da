using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Node;

/// <summary>Checks which processes on one LAN form a network, and which stay apart.</summary>
[Row("G53")]
[Slow]
public sealed partial class LanClusterTests : IDisposable
{
    private const string Seed = "gossip seed --listen 0.0.0.0:7700 --topic news";

    private readonly VirtualLan _lan = new();

    public void Dispose() => _lan.Dispose();

    [ShellFact(VirtualLan.Probe)]
    public async Task Three_replicas_of_the_manifest_start_at_once_and_form_one_cluster()
    {
        var pods = await _lan.AddHostsAsync(3);
        var variables = Variable().Matches(SourceTree.Read("deploy/kubernetes.yaml"))
            .Select(match => $"export {match.Groups[1]}={match.Groups[2]}"
                .Replace("$(POD_NAME)", "pod", StringComparison.Ordinal)
                .Replace("/etc/gossip/member", "..", StringComparison.Ordinal));
        var command = $"{string.Join('\n', variables)}\ngossip seed --listen 0.0.0.0:7700";
        await pods[0].RunAsync("umask 077; openssl rand -base64 32 > ../member.secret");

        await Task.WhenAll(pods.Select(pod => pod.StartAsync(command)));

        foreach (var pod in pods)
        {
            AssertHealthy(await pod.WaitForPeersAsync(2));
            await pod.RunAsync("echo hello | gossip publish news");
        }

        // Only members can connect, and each has the messages of all.
        Assert.All(
            await Task.WhenAll(pods.Select(pod => pod.RunAsync("gossip tail news --count 3"))),
            output => Assert.Equal("hello\nhello\nhello", output));
    }

    [ShellFact(VirtualLan.Probe)]
    public async Task An_open_network_needs_two_settings_for_discovery_and_all_kinds_of_topics()
    {
        var hosts = await _lan.AddHostsAsync(3);
        var (owner, friend, stranger) = (hosts[0], hosts[1], hosts[2]);
        var dids = await Task.WhenAll(hosts.Select(host => host.StartAsync(
            $"export GOSSIP_MEMBERS_ONLY=off GOSSIP_DISCOVERY_MULTICAST=on\n{Seed}")));
        await Task.WhenAll(hosts.Select(host => host.WaitForPeersAsync(2)));

        string[] owned =
        [
            RefOf(await owner.RunAsync("gossip topics create plans --json")),
            RefOf(await owner.RunAsync(
                "gossip topics create circle --kind trust-gated --min-trust 0.3 --json")),
        ];
        await owner.RunAsync($"""
            gossip topics invite plans {dids[1]}
            gossip trust add {dids[1]} 1
            for topic in plans circle; do echo $topic | gossip publish $topic; done
            """);
        var join = $"gossip topics join {owned[0]}; gossip topics join {owned[1]}";
        await Task.WhenAll(friend.RunAsync(join), stranger.RunAsync(join));
        await stranger.RunAsync("echo news | gossip publish news");

        Assert.Equal("plans\ncircle\nnews", await friend.RunAsync(
            "for topic in plans circle news; do gossip tail $topic --count 1; done"));
        Assert.Equal("news", await stranger.RunAsync("""
            gossip sync >&2 || true
            for topic in plans circle news; do gossip tail $topic --no-follow || true; done
            """));

        static string RefOf(string json) => $"{JsonNode.Parse(json)!["ref"]}";
    }

    [ShellFact(VirtualLan.Probe)]
    public async Task Installations_with_one_network_name_and_two_secrets_stay_apart_quietly()
    {
        const string Ignores = "ignores the nodes on its LAN";
        var hosts = await _lan.AddHostsAsync(3);

        // Two seeds would restart to merge their Akka clusters.
        var command = "export GOSSIP_CLUSTER=off\n"
            + $"gossip seed --config '{SourceTree.Root}/hocon/cluster.conf'";
        var closed = $"install -D -m 600 -t gossip-data ../members.secret\n{command}";
        await hosts[0].RunAsync("openssl rand -base64 32 > ../members.secret");

        // The third host creates a secret of its own.
        await Task.WhenAll(
            hosts[0].StartAsync(closed), hosts[1].StartAsync(closed), hosts[2].StartAsync(command));

        await Cluster.UntilAsync(
            () => Task.FromResult(hosts.All(host => host.Log.Contains(Ignores))),
            () => string.Join('\n', hosts.Select(host => host.Log)));

        foreach (var (host, peers) in hosts.Zip([1, 1, 0]))
        {
            var status = await host.WaitForPeersAsync(peers);
            AssertHealthy(status);
            Assert.Empty(status["recentRefusals"]!.AsArray());
            string[] expected = peers == 0 ? ["1485"] : [];
            Assert.Equal(expected, Warning().Matches(host.Log).Select(m => m.Groups[1].Value));
        }
    }

    [ShellFact(VirtualLan.Probe)]
    public async Task Open_installations_with_one_network_name_do_not_look_for_each_other()
    {
        var hosts = await _lan.AddHostsAsync(2);

        await Task.WhenAll(hosts.Select(host => host.StartAsync(
            $"export GOSSIP_MEMBERS_ONLY=off\n{Seed} --network production")));

        foreach (var host in hosts)
        {
            AssertHealthy(await host.WaitForPeersAsync(0));
            Assert.Equal("", await host.RunAsync("ss -Hua"));
        }
    }

    [ShellFact(VirtualLan.Probe)]
    public async Task A_host_without_multicast_is_a_problem_only_for_a_node_that_asked_for_it()
    {
        var hosts = await _lan.AddHostsAsync(2);

        await Task.WhenAll(hosts.Zip(["auto", "on"], (host, mode) => host.StartAsync($"""
            ip link set eth0 down
            export GOSSIP_MEMBER_SECRET=$(openssl rand -base64 32) GOSSIP_DISCOVERY_MULTICAST={mode}
            export GOSSIP_TIMES_CATCH_UP_TIMEOUT=2s
            {Seed} --network production --bootstrap 127.0.0.1:7700
            """)));

        await hosts[1].WaitForStatusAsync(status => $"{status["problems"]}".Contains("LanPeers"));
        AssertHealthy(await hosts[0].WaitForPeersAsync(0));
    }

    private static void AssertHealthy(JsonNode status) => Assert.Equal(
        "[] []", $"{status["problems"]!.ToJsonString()} {status["peerWarnings"]!.ToJsonString()}");

    [GeneratedRegex(@"(\d+),""LogLevel"":""(?:Warning|Error)""")]
    private static partial Regex Warning();

    [GeneratedRegex(@"name: (GOSSIP_\w+), value: ""?([^\s""}]+)")]
    private static partial Regex Variable();
}
