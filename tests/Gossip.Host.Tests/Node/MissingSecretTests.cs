using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Node;

/// <summary>Checks who creates a missing member secret, and what needs one.</summary>
[Row("G53")]
[Slow]
public sealed class MissingSecretTests : IDisposable
{
    private static readonly string Did = FleetNodes.NewDid();

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;

    private string Secret => Path.Combine(_folder, "new folder", "member.secret");

    private string Data => Path.Combine(_folder, "data");

    private string Config => Path.Combine(_folder, "node.conf");

    private string WithSecret => $"member-secret-file = \"{Secret}\"";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact("openssl version")]
    public async Task Two_applications_do_not_invent_a_secret_and_share_the_one_of_the_remedy()
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            Times = RigDefaults.Times,
            DataDirectory = Data,
            Listen = "127.0.0.1:0",
            Topics = [Cluster.Topic],
            MemberSecretFile = Secret,
        };

        var refusal = await Assert.ThrowsAsync<GossipException>(() => StartAsync(options));

        Assert.Equal("member-secret", refusal.Code);
        Assert.False(File.Exists(Secret));
        await FollowAsync(refusal.Message);
        await using var first = await StartAsync(options);
        await using var second = await StartAsync(
            options with { DataDirectory = $"{Data}2", Bootstrap = [first.Address!] });
        await Cluster.PublishAsync(first, "for members");
        await Cluster.ConvergeAsync(1, first, second);

        static Task<GossipNode> StartAsync(GossipOptions options) =>
            GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);
    }

    [Theory]
    [InlineData("bootstrap = []")]
    [InlineData("""preset = site, bootstrap = ["127.0.0.1:1"], join-offers-from = ["DID"]""")]
    public async Task The_command_creates_the_secret_of_a_first_node(string settings)
    {
        Write($"{WithSecret}, {settings}");
        Assert.Equal(ExitCode.Done, (await InProcess.RunAsync("check", Config)).Code);
        Assert.False(File.Exists(Secret));

        using var node = await GossipProcess.StartNodeAsync(Data, "--config", Config);

        Assert.NotNull(MemberSecret.Read(Secret));
    }

    [Theory]
    [InlineData("""bootstrap = ["127.0.0.1:1"]""")]
    [InlineData("""bootstrap = ["127.0.0.1:1"], join-offers-from = ["DID"]""")]
    [InlineData("""preset = hub, bootstrap = ["127.0.0.1:1"], join-offers-from = ["DID"]""")]
    [InlineData("""
        preset = site, bootstrap = ["127.0.0.1:1", "127.0.0.1:2"], join-offers-from = ["DID"]
        """)]
    public async Task A_node_that_dials_its_cluster_needs_the_secret(string settings)
    {
        Write($"{WithSecret}, {settings}");

        await ExpectRefusalAsync("does not exist");

        Assert.False(File.Exists(Secret) || File.Exists(Path.Combine(Data, "gossip.db")));
    }

    [ShellFact("openssl version")]
    public async Task A_node_that_has_run_before_needs_the_secret()
    {
        Write(WithSecret);
        using (var node = await GossipProcess.StartNodeAsync(Data, "--config", Config))
        {
            await node.TerminateAsync();
        }

        File.Delete(Secret);

        await FollowAsync(await ExpectRefusalAsync("does not exist"));
        Assert.Equal(ExitCode.Done, (await InProcess.RunAsync("check", Config)).Code);
        using var again = await GossipProcess.StartNodeAsync(Data, "--config", Config);
    }

    [Theory]
    [InlineData("""fleet.second-hub = "DID" """)]
    [InlineData("""join-offers-from = ["DID"]""")]
    public async Task A_hub_with_two_nodes_needs_members(string settings)
    {
        Write($"preset = hub, {settings}");

        await ExpectRefusalAsync("give both the same gossip.member-secret-file");

        Write($"preset = hub, {settings}, {WithSecret}");
        using var hub = await GossipProcess.StartNodeAsync(Data, "--config", Config);
    }

    [Fact]
    public void Multicast_is_automatic_only_for_a_closed_node_that_recognizes_members()
    {
        var named = new GossipOptions { Network = "production", Listen = "0.0.0.0:7700" };
        var closed = named with { MemberSecretFile = Secret };
        GossipOptions[] automatic =
        [
            closed, named with { MemberSecret = "c2VjcmV0IG9mIHRoZSB0ZXN0" },
            named with { Members = [Actors.Protocol.Did.Parse(Did)] },
        ];
        GossipOptions[] others =
        [
            named with { MembersOnly = false }, named with { AdmitInvited = true },
            closed with { MembersOnly = false }, closed with { Network = "default" },
            closed with { Listen = "127.0.0.1:7700" },
        ];

        Assert.All(automatic, options => Assert.Equal(MulticastMode.On, Decide(options)));
        Assert.All(others, options => Assert.Equal(MulticastMode.Auto, Decide(options)));

        static MulticastMode Decide(GossipOptions options) =>
            LanDiscovery.Decide(options).Discovery.Multicast;
    }

    private static async Task FollowAsync(string refusal)
    {
        var command = refusal[refusal.IndexOf("(umask", StringComparison.Ordinal)..];
        using var shell = Process.Start("sh", ["-ec", command]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }

    private void Write(string settings) => File.WriteAllText(
        Config,
        $"gossip {{ data-directory = \"{Data}\", "
        + $"{settings.Replace("\"DID\"", $"\"{Did}\"", StringComparison.Ordinal)} }}");

    /// <summary>Expects that both the check and the start refuse, and returns the reason.</summary>
    private async Task<string> ExpectRefusalAsync(string words)
    {
        var check = await InProcess.RunAsync("check", Config);
        var start = await GossipProcess.RunAsync(
            "seed", "--config", Config, "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
            "--until-input-ends");

        Assert.All([check, start], run =>
        {
            Assert.NotEqual(ExitCode.Done, run.Code);
            Assert.Contains(words, run.Error, StringComparison.Ordinal);
        });
        return start.Error;
    }
}
