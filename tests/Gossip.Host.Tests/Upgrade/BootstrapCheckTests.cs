using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Storage.Keys;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Doctor;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Checks what <c>gossip doctor</c> says about the node at a bootstrap address.</summary>
[Slow]
public sealed class BootstrapCheckTests
{
    [Theory]
    [InlineData(TransportKind.Tcp)]
    [InlineData(TransportKind.WebSocket)]
    public async Task A_node_of_this_version_is_ok(TransportKind transport)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync(
            "node", options => options with { Times = RigDefaults.Times, Transport = transport });

        var finding = await CheckAsync(node.Address!, transport);

        Assert.Equal(("bootstrap", FindingLevel.Ok), (finding.Check, finding.Level));
        Assert.StartsWith($"{node.Address} is reachable", finding.Text, StringComparison.Ordinal);
        Assert.Empty(node.Status().RecentRefusals);
    }

    [Fact]
    public async Task The_greeting_compares_the_secret_the_network_and_the_clock()
    {
        await using var cluster = new Cluster(onDisk: false);
        var right = new GossipOptions
        {
            Network = RigDefaults.Network,
            Times = RigDefaults.Times,
            MemberSecretFile = cluster.DirectoryOf("secret"),
            MembersOnly = true,
        };
        var node = await cluster.StartAsync("node", _ => right with { Listen = "127.0.0.1:0" });
        var wrong = right with { MemberSecretFile = cluster.DirectoryOf("other") };

        await ExpectAsync(right, FindingLevel.Ok, "is a cluster member");
        await ExpectAsync(
            right with { Network = "prod" }, FindingLevel.Failure, $"network '{right.Network}'");
        await ExpectAsync(right, FindingLevel.Warning, "by -3d", new AheadClock());
        await ExpectAsync(wrong, FindingLevel.Failure, "this node has no member secret");
        Assert.Contains(
            MembershipCheck.Run(wrong with { Bootstrap = [node.Address!] }),
            f => f.Level == FindingLevel.Failure);
        Assert.True(MemberSecret.CreateIfMissing(wrong.MemberSecretFile));
        await ExpectAsync(wrong, FindingLevel.Failure, "refused this node's member secret");
        Assert.All(MembershipCheck.Run(wrong), f => Assert.Equal(FindingLevel.Ok, f.Level));

        async Task ExpectAsync(
            GossipOptions options, FindingLevel level, string text, TimeProvider? time = null)
        {
            var finding = await PeerCheck.RunAsync(
                node.Address!, options, null, time ?? TimeProvider.System, default);
            Assert.Contains(text, finding.Text, StringComparison.Ordinal);
            Assert.Equal(level, finding.Level);
        }
    }

    [Fact]
    public async Task A_cluster_that_lists_keys_is_greeted_with_the_node_key()
    {
        await using var cluster = new Cluster(onDisk: false);
        var folder = Directory.CreateDirectory(cluster.DirectoryOf("own")).FullName;
        using var key = KeyFile.LoadOrCreate(folder);
        var node = await cluster.StartAsync("node", options =>
            options with { Times = RigDefaults.Times, Members = [key.Self], MembersOnly = true });
        var own = node.Options with { Members = [node.Did], DataDirectory = folder };

        var finding =
            await PeerCheck.RunAsync(node.Address!, own, null, TimeProvider.System, default);

        Assert.Equal(FindingLevel.Ok, finding.Level);
    }

    private static async Task<Finding> CheckAsync(
        string address, TransportKind transport = TransportKind.Tcp)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            Times = RigDefaults.Times,
            Transport = transport,
            MembersOnly = transport != TransportKind.WebSocket,
        };
        return await PeerCheck.RunAsync(address, options, null, TimeProvider.System, default);
    }

    private sealed class AheadClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(3);
    }
}
