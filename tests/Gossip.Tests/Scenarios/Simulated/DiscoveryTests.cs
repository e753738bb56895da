using Gossip.Actors.Protocol;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Scenarios;

/// <summary>Does everybody find everybody, when each knows one address at the start?</summary>
[Row("C4")]
[Slow]
public sealed class DiscoveryTests
{
    [Theory]
    [InlineData("line", 1)]
    [InlineData("line", 2)]
    [InlineData("ring", 3)]
    [InlineData("ring", 4)]
    public void In_a_line_or_ring_of_addresses_all_are_connected(string shape, int seed)
    {
        const int Nodes = 20;
        var cluster = Cluster.Started(Shape(Nodes, seed) with
        {
            // Whose list names the node itself must not mind.
            DialsOf = node => node > 0 ? [node - 1, node] : shape == "ring" ? [Nodes - 1] : [],
        });

        Assert.True(cluster.RunUntil(TimeSpan.FromMinutes(1), () => cluster.Nodes.All(
            node => Neighbours(node) == Nodes - 1 && node.Record.KnownPeers.Length == Nodes)));

        // It ends: from then on there is a question in half a minute or so, and no other link.
        cluster.RunFor(TimeSpan.FromMinutes(2));
        var (links, asked) = (cluster.Network.OpenEnds.Count(), Answers(cluster));
        cluster.RunFor(TimeSpan.FromMinutes(5));
        Assert.Equal(links, cluster.Network.OpenEnds.Count());
        Assert.InRange(Answers(cluster) - asked, Nodes, Nodes * 30);
    }

    [Fact]
    public void More_peers_than_one_answer_holds_are_found_whole_by_nodes_with_few_links()
    {
        const int Nodes = 120;
        var cluster = Cluster.Started(Shape(Nodes, 1) with
        {
            DialsOf = node => [(node + 1) % Nodes],
            Tune = options => options with
            {
                Discovery = options.Discovery with { Connections = 6 },
            },
        });

        Assert.True(
            cluster.RunUntil(TimeSpan.FromMinutes(5), () => cluster.Nodes.All(
                node => node.Record.KnownPeers.Length == Nodes)),
            $"{cluster.Nodes.Min(node => node.Record.KnownPeers.Length)} known");
        Assert.All(cluster.Nodes, node => Assert.InRange(Neighbours(node), 6, 30));
    }

    /// <summary>Its places would not suffice: whoever knows others makes room.</summary>
    [Fact]
    public void All_can_start_from_one_node_which_does_not_keep_them_all()
    {
        const int Nodes = 100;
        var cluster = Cluster.Started(Shape(Nodes, 1) with
        {
            DialsOf = node => node > 0 ? [0] : [],
            Tune = options => options with
            {
                Sizes = options.Sizes with { ConnectionsMax = 40 },
                Discovery = options.Discovery with { Connections = 6 },
            },
        });

        Assert.True(cluster.RunUntil(TimeSpan.FromMinutes(5), () => cluster.Nodes.All(
            node => node.Record.KnownPeers.Length == Nodes)));

        // 15 stay, and others look in for 5 s, each of them twice a minute or so.
        cluster.RunFor(TimeSpan.FromMinutes(1));
        Assert.InRange(Neighbours(cluster[0]), 15, 60);
        Assert.All(cluster.Nodes, node => Assert.InRange(Neighbours(node), 5, 60));
    }

    [Fact]
    public void Addresses_of_nodes_that_never_were_do_no_harm()
    {
        const int Nodes = 8;
        var cluster = new Cluster(Shape(Nodes, 1) with
        {
            DialsOf = node => node > 0 ? [node - 1] : [],
        });
        var dead = Enumerable.Range(1000, 100).Select(i => ExchangeRig.Record(
            i, $"dead-{i}:1", cluster.Epoch, "simulation"));
        cluster[0].Record.Note(new Effect.SavePeers([.. dead]));
        cluster.Nodes.SkipLast(1).ToList().ForEach(node => node.Start());

        Assert.True(cluster.RunUntil(TimeSpan.FromMinutes(2), () => cluster.Nodes.SkipLast(1)
            .All(node => Neighbours(node) == Nodes - 2)));

        // Once it was seen that nobody is there, who comes later does not hear of them.
        cluster.RunFor(TimeSpan.FromMinutes(2));
        cluster[Nodes - 1].Start();
        cluster.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal(Nodes, cluster[Nodes - 1].Record.KnownPeers.Length);
        Assert.Equal(Nodes - 1, Neighbours(cluster[Nodes - 1]));
    }

    [Fact]
    public void A_restarted_node_finds_the_others_although_its_bootstrap_address_is_dead()
    {
        var cluster = Cluster.Started(Shape(6, 1) with { DialsOf = node => node > 0 ? [0] : [] });
        cluster.RunFor(TimeSpan.FromMinutes(1));
        cluster[0].Crash();
        cluster[5].Crash();
        cluster.RunFor(TimeSpan.FromMinutes(1));
        cluster[5].Start();

        Assert.True(cluster.RunUntil(
            TimeSpan.FromSeconds(10), () => Neighbours(cluster[5]) == 4));
        Assert.Equal(6, cluster[5].Record.KnownPeers.Length);
    }

    [Fact]
    public void Two_halves_that_were_parted_are_all_connected_again()
    {
        var cluster = Cluster.Started(Shape(10, 1) with { DialsOf = node => [(node + 1) % 10] });
        cluster.RunFor(TimeSpan.FromMinutes(1));
        cluster.Partition(0, 1, 2, 3, 4);
        cluster.RunFor(TimeSpan.FromMinutes(1));
        cluster.Heal();

        Assert.True(cluster.RunUntil(
            TimeSpan.FromMinutes(3), () => cluster.Nodes.All(node => Neighbours(node) == 9)));
    }

    private static ClusterShape Shape(int nodes, int seed) =>
        new() { Nodes = nodes, Seed = seed, Topics = [], Discovers = true };

    private static int Neighbours(SimulatedNode node) =>
        node.Links.Select(link => link.Other.Node.Number).Distinct().Count();

    private static int Answers(Cluster cluster) =>
        cluster.Nodes.Sum(node => node.Record.PeersResponses);
}
