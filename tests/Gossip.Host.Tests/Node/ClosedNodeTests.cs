using Gossip.Actors;
using Gossip.Actors.Api.Options;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Node;

/// <summary>Who can replicate with a process that says nothing about members-only.</summary>
[Row("G53")]
[Slow]
public sealed class ClosedNodeTests : IAsyncLifetime
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";
    private const string News = RunningBuild.PublicTopic;

    /// <summary>The capability lets that user read the build and write to the test's folder.
    /// </summary>
    private static readonly string[] AsNobody =
    [
        "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--inh-caps=+dac_override",
        "--ambient-caps=+dac_override",
    ];

    private readonly Cluster _cluster = new(onDisk: false);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Beyond_loopback_a_seed_needs_a_secret_and_then_keeps_strangers_out()
    {
        var file = _cluster.DirectoryOf("open.conf");
        await File.WriteAllTextAsync(file, "gossip.listen = \"0.0.0.0:0\"");
        string[][] commands = [["check", file], ["seed", "--memory", "--listen", "0.0.0.0:0"]];
        foreach (var command in commands)
        {
            var (code, _, error) = await GossipProcess.RunAsync(command);
            Assert.Equal(ExitCode.Usage, code);
            Assert.Contains("the same member-secret", error, StringComparison.Ordinal);
        }

        using var seed = await RunningBuild.StartAsync(
            Builds.Current, _cluster.DirectoryOf("seed"), listen: "0.0.0.0:0",
            hocon: $"gossip {{ member-secret = \"{Secret}\", discovery.multicast = off }}");
        var address = $"127.0.0.1:{seed.Listen.Split(':')[^1]}";
        await seed.PublishAsync(News, "for members");
        var stranger = await _cluster.StartAsync("other", o => o with { Bootstrap = [address] });
        await Cluster.PublishAsync(stranger, "forged");
        var member = await _cluster.StartAsync(
            "member", o => o with { Bootstrap = [address], MemberSecret = Secret });

        await Cluster.ConvergeAsync(1, member);
        await UntilRefusedAsync(seed, times: 2);
        await seed.ExpectAsync(News, ["for members"]);
        Assert.Equal(["forged"], await Cluster.ReadAllAsync(stranger));
    }

    [OtherUserFact]
    public async Task Another_user_on_loopback_is_refused_in_both_directions()
    {
        TransportKind[] transports =
            QuicSupport.IsAvailable ? [TransportKind.Tcp, TransportKind.Quic] : [default];
        foreach (var transport in transports)
        {
            var listening = await StartClosedAsync(o => o with { Transport = transport });
            using var other = await StartAsNobodyAsync(
                $"{transport}", $"transport = {transport}, bootstrap = [\"{listening.Address}\"]");
            var dialing = await StartClosedAsync(
                o => o with { Transport = transport, Bootstrap = [other.Listen] });

            foreach (var node in new[] { listening, dialing })
            {
                await other.UntilAsync("a refusal", () => Task.FromResult(node.Status().PeerWarnings
                    .Any(warning => warning.Contains("another user", StringComparison.Ordinal))));
                Assert.Equal(0, node.Status().PeersConnected);
            }

            await other.ExpectAsync(News, []);

            // A peer of this user is a member, however it connects.
            var own = await _cluster.StartAsync(
                "own", o => o with { MembersOnly = true, Transport = transport }, listening);
            await Cluster.ConvergeAsync(1, own, listening);
        }
    }

    [OtherUserFact]
    public async Task Another_user_with_the_secret_is_a_member()
    {
        var node = await StartClosedAsync(o => o with { MemberSecret = Secret });

        using var other = await StartAsNobodyAsync(
            "other", $"member-secret = \"{Secret}\", bootstrap = [\"{node.Address}\"]");

        await other.ExpectAsync(News, ["for members"]);
    }

    private static Task UntilRefusedAsync(RunningBuild node, int times) => node.UntilAsync(
        "refusals", async () => await node.CounterAsync("refused.not-member") >= times);

    private async Task<GossipNode> StartClosedAsync(Func<GossipOptions, GossipOptions> with)
    {
        var node = await _cluster.StartAsync("node", o => with(o) with { MembersOnly = true });
        await Cluster.PublishAsync(node, "for members");
        return node;
    }

    /// <summary>The command env runs whatever follows its variables.</summary>
    private Task<RunningBuild> StartAsNobodyAsync(string name, string settings) =>
        RunningBuild.StartAsync(
            Builds.Current, _cluster.DirectoryOf(name), variables: AsNobody,
            hocon: $"gossip {{ times.catch-up-timeout = 100 ms, {settings} }}");
}
