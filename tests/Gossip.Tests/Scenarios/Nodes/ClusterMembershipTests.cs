using System.Collections.Immutable;
using Akka.Cluster;
using Gossip.Actors;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>Nodes on one machine form one Akka cluster, whose members are peers to be dialled.
/// </summary>
[Row("G9")]
[Slow]
public sealed class ClusterMembershipTests
{
    /// <summary>The cluster agrees sooner; nothing but its own list waits for that.</summary>
    private const string Quick =
        """
        akka.cluster {
          gossip-interval = 200ms
          leader-actions-interval = 200ms
          seed-node-timeout = 1s
          retry-unsuccessful-join-after = 500ms
          failure-detector {
            heartbeat-interval = 500ms
            acceptable-heartbeat-pause = 2s
            expected-response-after = 500ms
          }
        }
        """;

    /// <summary>
    /// b and c know only a: in a cluster each is a member, so they dial each other, and go on when
    /// a is gone. It comes back to the same port, though it may have any.
    /// </summary>
    [Fact]
    [Row("G17")]
    public async Task Members_dial_each_other_and_a_seed_joins_the_cluster_that_it_began()
    {
        await using var cluster = new Cluster { Akka = Quick };
        var a = await StartAsync(cluster, "a");
        var b = await StartAsync(cluster, "b", a);
        var c = await StartAsync(cluster, "c", a);
        await MembersAsync(3, a, b, c);
        await Cluster.UntilAsync(
            () => Task.FromResult(b.Peers().Any(p => c.Did.ToString() == p.Did
                && p.State == "connected")),
            () => string.Join(", ", b.Peers().Select(p => $"{p.Did} {p.State}")));
        await cluster.StopAsync(a);
        await Cluster.PublishAsync(b, "without a");
        await Cluster.ConvergeAsync(1, b, c);

        var again = await StartAsync(cluster, "a");
        Assert.Equal(a.Address, again.Address);
        await MembersAsync(3, again, b, c);
    }

    [Fact]
    public async Task Nodes_that_all_bootstrap_from_each_other_form_a_cluster()
    {
        // In a memory network, the addresses are known before any node starts.
        await using var cluster = new Cluster(new MemoryNetwork()) { Akka = Quick };
        string[] names = ["a", "b", "c"];
        var nodes = new List<GossipNode>();
        foreach (var name in names)
        {
            nodes.Add(await cluster.StartAsync(name, o => AsMember(o, cluster) with
            {
                Listen = $"{name}:1",
                Bootstrap = [.. names.Where(other => other != name).Select(other => $"{other}:1")],
            }));
        }

        await MembersAsync(3, [.. nodes]);
    }

    [Fact]
    public async Task A_node_whose_bootstrap_address_is_dead_forms_a_cluster_with_its_caller()
    {
        await using var cluster = new Cluster(new MemoryNetwork()) { Akka = Quick };
        var a = await cluster.StartAsync(
            "a", o => AsMember(o, cluster) with { Bootstrap = ["dead:1"] });
        var b = await StartAsync(cluster, "b", a);
        await MembersAsync(2, a, b);
    }

    /// <summary>
    /// c can only dial, and its bootstrap address is dead: it remembers the others. The cluster
    /// cannot take it in again while a is on its list.
    /// </summary>
    [Fact]
    public async Task A_killed_member_exchanges_entries_again_while_the_seed_is_dead()
    {
        await using var cluster = new Cluster { Akka = Quick };
        var a = await StartAsync(cluster, "a");
        var b = await StartAsync(cluster, "b", a);
        var c = await StartDialerAsync(cluster, "c", a);
        var d = await StartAsync(cluster, "d", b);
        await MembersAsync(4, a, b, c, d);
        await cluster.KillAsync(a);
        await cluster.KillAsync(c);

        c = await StartDialerAsync(cluster, "c", a);
        await Cluster.PublishAsync(c, "from c");
        await Cluster.PublishAsync(b, "from b");
        await Cluster.ConvergeAsync(2, b, c, d);

        // The earlier process of c leaves the list by itself.
        await SeesGoneAsync(b, a.Address!);
        b.RemovePeer(a.Address!);

        await MembersAsync(3, b, c, d);
        await Cluster.UntilAsync(
            () => Task.FromResult(d.Peers().All(p => p.Address != a.Address)),
            () => string.Join("; ", d.Peers()));
    }

    [Fact]
    public async Task Members_that_only_dial_out_are_listed_once_and_do_not_miss_each_other()
    {
        await using var cluster = new Cluster { Akka = Quick };
        var hub = await StartAsync(cluster, "hub");
        var b = await StartDialerAsync(cluster, "b", hub);
        var c = await StartDialerAsync(cluster, "c", hub);
        var d = await StartDialerAsync(cluster, "d", hub);
        await AllAreReachableAsync();

        // By the time that d is missed, b and c have not heard from each other for even longer.
        await cluster.KillAsync(d);
        await SeesGoneAsync(hub, "");
        Assert.Equal(3, hub.Peers().Length);
        await Cluster.UntilAsync(
            () => Task.FromResult(
                hub.Peers().Where(p => p.Member?.GoneSince > 0).ToArray() is [var gone]
                && gone.Did == $"{d.Did}"),
            () => string.Join("; ", hub.Peers()));

        d = await StartDialerAsync(cluster, "d", hub);
        await AllAreReachableAsync();
        Assert.Equal($"{hub.Did}", Assert.Single(b.Peers()).Did);

        Task AllAreReachableAsync() => Cluster.UntilAsync(
            () => Task.FromResult(new[] { hub, b, c, d }.All(ReachesAll)
                && hub.Peers() is { Length: 3 } peers
                && peers.All(p => p is { State: "connected", Member.GoneSince: null })),
            () => string.Join("; ", hub.Peers()));

        // Not "up": a leader that only dials out may never learn that all members agree.
        static bool ReachesAll(GossipNode node)
        {
            var state = Akka.Cluster.Cluster.Get(node.System).State;
            return state.Members.Count(member => member.Status != MemberStatus.Down) == 4
                && state.Unreachable.All(member => member.Status == MemberStatus.Down);
        }
    }

    [Fact]
    public async Task A_repeated_notice_of_removal_is_logged_once()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster(new MemoryNetwork()) { Akka = Quick, Logs = log };
        var node = await StartAsync(cluster, "a");
        await MembersAsync(1, node);
        var membership = node.System.ActorSelection($"/user/{ClusterMembership.Name}");
        var notice = Akka.Cluster.Cluster.Get(node.System).SelfUniqueAddress.Uid;

        membership.Tell(notice);
        membership.Tell(notice);
        await membership.ResolveOne(TimeSpan.FromMinutes(1));

        Assert.Single(log.With("removed this node"));
    }

    [Fact]
    public async Task While_a_member_is_dead_another_leaves_in_time_and_a_new_one_comes()
    {
        await using var cluster = new Cluster { Akka = Quick };
        var a = await StartAsync(cluster, "a");
        var b = await StartAsync(cluster, "b", a);
        var c = await StartAsync(cluster, "c", a);
        await MembersAsync(3, a, b, c);
        Assert.Equal(
            "peer-alive",
            Assert.Throws<GossipException>(() => a.RemovePeer(b.Address!)).Code);

        // Being in the cluster does not yet mean that c knows the topics of a.
        await Cluster.UntilAsync(
            async () => (await c.LanesAsync(Cluster.Topic)).Any(lane => lane.Did == $"{a.Did}"),
            () => "c has no lane to a");
        await cluster.KillAsync(b);

        await Cluster.PublishAsync(c, "last words");
        await cluster.StopAsync(c).WaitAsync(new GossipTimeoutOptions().StopTimeout);
        var d = await StartAsync(cluster, "d", a);
        await Cluster.ConvergeAsync(1, a, d);

        a.RemovePeer(b.Address!);
        await MembersAsync(2, a, d);
    }

    /// <summary>
    /// A partition heals by itself. Akka would let a removed member go on in a cluster of its own,
    /// and tell it nothing.
    /// </summary>
    [Fact]
    public async Task A_removed_member_that_was_alive_goes_on_and_hears_that_it_must_join_anew()
    {
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network) { Akka = Quick };
        var a = await StartAsync(cluster, "a");
        var b = await StartAsync(cluster, "b", a);
        await MembersAsync(2, a, b);
        network.Cut("a", "b");
        await SeesGoneAsync(a, b.Address!);
        network.Heal("a", "b");
        await Cluster.UntilAsync(
            () => Task.FromResult(a.Peers().Single().Member is { GoneSince: null }),
            () => $"{a.Peers().Single()}");

        network.Cut("a", "b");
        await SeesGoneAsync(a, b.Address!);
        a.RemovePeer(b.Address!);
        await MembersAsync(1, a);

        network.Heal("a", "b");
        await Cluster.UntilAsync(
            () => Task.FromResult(b.Status().Cluster == "none"), () => b.Status().Cluster);
        await Cluster.PublishAsync(b, "still here");
        await Cluster.ConvergeAsync(1, a, b);

        await cluster.StopAsync(b);
        b = await cluster.StartAsync(
            "b", o => AsMember(o, cluster) with { Listen = b.Address }, a);
        await MembersAsync(2, a, b);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_dead_node_that_is_replaced_or_removed_leaves_no_alarm(bool isReplaced)
    {
        await using var cluster = new Cluster(new MemoryNetwork()) { Akka = Quick };
        Task<GossipNode> StartAtAsync(string name, string address) => cluster.StartAsync(
            name, o => AsMember(o, cluster) with
            {
                NodeName = name,
                Listen = address,
                Bootstrap = name == "a" ? [] : ["a:1"],
                Discovery = new(),
                Times = o.Times with { PartitionThreshold = TimeSpan.FromMilliseconds(100) },
            });
        var a = await StartAtAsync("a", "a:1");
        var (b, c) = (await StartAtAsync("b", "b:1"), await StartAtAsync("c", "c:1"));
        await MembersAsync(3, a, b, c);
        await Cluster.CompareAsync(a, 2);
        await Cluster.CompareAsync(b, 2);
        await cluster.KillAsync(c);
        GossipNode[] left = [a, b];
        await Cluster.UntilAsync(
            () => Task.FromResult(left.All(node => node.Peers().All(
                    peer => peer.Did != $"{c.Did}" || peer.State != "connected")
                && node.Status().Partitions is [{ Name: "c", Address: "c:1" }])),
            () => string.Join("; ", left.SelectMany(node => node.Status().Partitions)));

        if (isReplaced)
        {
            left = [a, b, await StartAtAsync("c2", "c:1")];
        }
        else
        {
            a.RemovePeer($"{c.Did}");
        }

        await MembersAsync(left.Length, left);
        await Cluster.UntilAsync(
            () => Task.FromResult(left.All(node => node.Status().Partitions.IsEmpty
                && node.Peers().Length == left.Length - 1
                && node.Peers().All(peer => peer is { Name: not "c", Member.GoneSince: null }))),
            () => string.Join("; ", left.SelectMany(node => node.Peers())));
    }

    [Fact]
    public async Task A_side_that_restarted_during_a_partition_leaves_its_second_cluster()
    {
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network) { Akka = Quick };
        Task<GossipNode> StartAtAsync(string name, string seed) => cluster.StartAsync(
            name, o => AsMember(o, cluster) with { Listen = $"{name}:1", Bootstrap = [seed] });
        var a = await StartAsync(cluster, "a");
        var (b, c) = (await StartAtAsync("b", a.Address!), await StartAtAsync("c", a.Address!));
        await MembersAsync(3, a, b, c);

        network.Cut("a", "b");
        network.Cut("a", "c");
        await cluster.KillAsync(b);
        await cluster.KillAsync(c);
        (b, c) = (await StartAtAsync("b", a.Address!), await StartAtAsync("c", a.Address!));
        await MembersAsync(2, b, c);

        network.Heal("a", "b");
        network.Heal("a", "c");
        await Cluster.UntilAsync(
            () => Task.FromResult(b.Status().Cluster == "none" && c.Status().Cluster == "none"),
            () => $"{b.Status().Cluster}, {c.Status().Cluster}");
        Assert.Equal("up", a.Status().Cluster);

        await cluster.StopAsync(b);
        await cluster.StopAsync(c);
        (b, c) = (await StartAtAsync("b", a.Address!), await StartAtAsync("c", a.Address!));
        await MembersAsync(3, a, b, c);
    }

    /// <summary>
    /// Node c would found its cluster again after each restart, and b would join whichever cluster
    /// answers first. Both would then restart for ever.
    /// </summary>
    [Fact]
    public async Task A_node_with_seed_nodes_stays_and_one_that_left_does_not_return_to_it()
    {
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network) { Akka = Quick };
        Task<GossipNode> StartAtAsync(string name, params string[] seeds) => cluster.StartAsync(
            name, o => AsMember(o, cluster) with { Listen = $"{name}:1", Bootstrap = seeds });
        var a = await StartAtAsync("a");
        var (b, c) = (await StartAtAsync("b", "a:1"), await StartAtAsync("c", "a:1"));
        await MembersAsync(3, a, b, c);
        var seed = Akka.Cluster.Cluster.Get(c.System).SelfAddress;

        network.Cut("a", "b");
        network.Cut("a", "c");
        await cluster.KillAsync(b);
        await cluster.KillAsync(c);
        cluster.Akka = $"{Quick}\nakka.cluster.seed-nodes = [\"{seed}\"]";
        c = await StartAtAsync("c", "a:1");
        cluster.Akka = Quick;
        b = await StartAtAsync("b", "a:1", "c:1");
        await MembersAsync(2, b, c);

        network.Heal("a", "b");
        network.Heal("a", "c");
        await Cluster.UntilAsync(
            () => Task.FromResult(b.Status().Cluster == "none"), () => $"{b.Status().Cluster}");
        await cluster.StopAsync(b);
        network.Cut("a", "b");
        b = await StartAtAsync("b", "a:1", "c:1");

        // Longer than a first attempt to join takes, which only c could answer.
        await Task.Delay(TimeSpan.FromSeconds(4), TimeProvider.System);
        var stayer = Akka.Cluster.Cluster.Get(c.System).SelfUniqueAddress;
        Assert.DoesNotContain(MembersOf(b), member => member.UniqueAddress == stayer);
        Assert.Equal("up", c.Status().Cluster);
    }

    [Theory]
    [InlineData("b#2 c#2", "a#1 b#1 c#1", true)]
    [InlineData("a#1 b#1 c#1", "b#2 c#2", false)]
    [InlineData("b#1", "a#1", true)]
    [InlineData("a#1", "b#1", false)]
    [InlineData("a#1 x#1", "a#1 y#1 z#1", false)]
    [InlineData("", "a#1", false)]
    public void Only_one_of_two_separate_clusters_yields(string own, string other, bool yields) =>
        Assert.Equal(yields, ClusterRoster.Parse(own).YieldsTo(ClusterRoster.Parse(other)));

    /// <summary>Waits until each of these nodes has so many members on its list, all up.</summary>
    private static Task MembersAsync(int count, params GossipNode[] nodes) => Cluster.UntilAsync(
        () => Task.FromResult(nodes.All(node => MembersOf(node) is var members
            && members.Count == count && members.All(m => m.Status == MemberStatus.Up))),
        () => string.Join("; ", nodes.Select(
            n => $"{n.Address}: {string.Join(", ", MembersOf(n))}")));

    /// <summary>Waits until the node shows since when its cluster misses somebody.</summary>
    private static Task SeesGoneAsync(GossipNode node, string address) => Cluster.UntilAsync(
        () => Task.FromResult(node.Peers().Any(p => p.Address == address
            && p.State != "connected" && p.Member?.GoneSince > 0)),
        () => string.Join("; ", node.Peers()));

    private static ImmutableSortedSet<Member> MembersOf(GossipNode node) =>
        Akka.Cluster.Cluster.Get(node.System).State.Members;

    /// <summary>One that only dials has no address by which the others would take it for a member.
    /// </summary>
    private static GossipOptions AsMember(GossipOptions options, Cluster cluster) => options with
    {
        Cluster = true,
        MemberSecretFile = cluster.DirectoryOf("secret"),
        Times = options.Times with { RedialMax = TimeSpan.FromSeconds(1) },
    };

    private static Task<GossipNode> StartAsync(
        Cluster cluster, string name, params GossipNode[] bootstrap) =>
        cluster.StartAsync(name, o => AsMember(o, cluster), bootstrap);

    private static Task<GossipNode> StartDialerAsync(
        Cluster cluster, string name, params GossipNode[] bootstrap) =>
        cluster.StartAsync(name, o => AsMember(o, cluster) with { Listen = null }, bootstrap);
}
