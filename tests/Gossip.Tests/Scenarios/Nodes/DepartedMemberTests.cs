using Akka.Cluster;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Transport;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>Members that have ended leave the Akka cluster, and others stay in it.</summary>
[Slow]
public sealed class DepartedMemberTests
{
    private const string Quick =
        """
        akka.cluster.gossip-interval = 200ms
        akka.cluster.leader-actions-interval = 200ms
        akka.cluster.seed-node-timeout = 1s

        """;

    private const string Pause = "akka.cluster.failure-detector.acceptable-heartbeat-pause";

    [Fact]
    public async Task A_member_that_says_goodbye_is_removed_although_Akka_hears_nothing_of_it()
    {
        await using var cluster = new Cluster { Akka = $"{Quick}{Pause} = 1h" };
        var a = await StartAsync(cluster, "a");
        var b = await StartAsync(cluster, "b", a);
        await WaitForMembersAsync(a, b);

        b.System.Stop(await b.System.ActorSelection("/system/cluster/core/daemon")
            .ResolveOne(TimeSpan.FromMinutes(1)));
        await cluster.StopAsync(b);

        await WaitForMembersAsync(a);
    }

    [Fact]
    public async Task A_replaced_member_is_removed_before_it_is_found_unreachable_and_not_dialled()
    {
        await using var cluster = new Cluster { Akka = $"{Quick}{Pause} = 1h" };
        var a = await StartAsync(cluster, "a");
        var old = await StartAsync(cluster, "old", a);
        await WaitForMembersAsync(a, old);
        var oldAddress = PeerConnections.Of(old.System)!.Self;
        await cluster.KillAsync(old);

        var next = await cluster.StartAsync(
            "next", o => o with { Cluster = true, Listen = old.Address }, a);

        await WaitForMembersAsync(a, next);
        foreach (var node in new[] { a, next })
        {
            var refusal = await Assert.ThrowsAsync<TransportException>(
                () => PeerConnections.Of(node.System)!.AssociateAsync(oldAddress, default));
            Assert.Contains("is not dialed", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_killed_ephemeral_member_is_forgotten_and_then_removed_by_a_majority()
    {
        using var logs = new LoggedWarnings { Level = LogLevel.Information };
        await using var cluster = new Cluster
        {
            Akka = $"{Quick}{Pause} = 1h\nakka.cluster.seed-node-timeout = 1m",
            Logs = logs,
            Tune = (_, options) => options with
            {
                EphemeralDisk = true,
                Times = options.Times with
                {
                    PartitionThreshold = TimeSpan.FromMilliseconds(50),
                    ForgetEphemeral = TimeSpan.FromMilliseconds(500),
                },
            },
        };
        var a = await StartAsync(cluster, "a");
        await WaitForMembersAsync(a);
        var killed = await StartAsync(cluster, "killed", a);
        await WaitForMembersAsync(a, killed);
        await Cluster.CompareAsync(a, peers: 1);

        await cluster.KillAsync(killed);

        await Cluster.UntilAsync(
            () => Task.FromResult(
                logs.With($"Forgot {killed.Did}").Length > 0 && a.Status().Partitions.IsEmpty),
            () => "The killed member is still reported.");
        await WaitForMembersAsync(a, await StartAsync(cluster, "next", a));
    }

    [Fact]
    public async Task A_silent_member_stays_and_is_named_when_it_blocks_the_removal_of_others()
    {
        using var logs = new LoggedWarnings();
        await using var cluster = new Cluster { Akka = $"{Quick}{Pause} = 2s", Logs = logs };
        List<GossipNode> nodes = [await StartAsync(cluster, "a")];
        while (nodes.Count < 5)
        {
            nodes.Add(await StartAsync(cluster, $"n{nodes.Count}", nodes[0]));
        }

        await WaitForMembersAsync([.. nodes]);
        await cluster.KillAsync(nodes[1]);
        foreach (var node in nodes[2..])
        {
            await cluster.StopAsync(node);
        }

        await Cluster.UntilAsync(
            () => Task.FromResult(logs.With($"are unreachable: {nodes[1].Address}.").Length > 0),
            () => "no warning names the member");
        nodes[0].RemovePeer(nodes[1].Address!);
        await WaitForMembersAsync(nodes[0]);
    }

    [Fact]
    public void Neither_a_shared_address_nor_the_goodbye_of_an_earlier_process_counts()
    {
        var one = RemoteAddress.Of(Some.Author(1), "10.0.0.2:7700", 1);
        var other = RemoteAddress.Of(Some.Author(2), "10.0.0.2:7700", 1);
        var departed = new DepartedMembers("10.0.0.1:7700");
        departed.NoteGoodbye(new(one, 1), TimeSpan.Zero);
        departed.NoteConnected([one, other], TimeSpan.FromSeconds(1));
        Assert.False(departed.Includes(new(one, 1)));

        departed.NoteConnected([other], TimeSpan.FromSeconds(2));

        Assert.True(departed.Includes(new(one, 1)));
        Assert.False(departed.Includes(new(one, 2)));
    }

    private static Task<GossipNode> StartAsync(
        Cluster cluster, string name, params GossipNode[] bootstrap) =>
        cluster.StartAsync(name, o => o with { Cluster = true }, bootstrap);

    /// <summary>Waits until the first node lists exactly these nodes, and all are up.</summary>
    private static Task WaitForMembersAsync(params GossipNode[] nodes)
    {
        var all = Array.ConvertAll(nodes, node => Akka.Cluster.Cluster.Get(node.System));
        return Cluster.UntilAsync(
            () => Task.FromResult(all[0].State.Members.Select(m => (m.Address, m.Status))
                .ToHashSet().SetEquals(all.Select(each => (each.SelfAddress, MemberStatus.Up)))),
            () => string.Join(", ", all[0].State.Members));
    }
}
