using Gossip.Actors;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>Do real nodes without an Akka cluster find each other?</summary>
[Row("C4")]
[Slow]
public sealed class DiscoveryTests
{
    private const int Nodes = 5;

    [Fact]
    public async Task Each_node_with_one_address_finds_all_and_finds_them_again_without_any()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var nodes = new List<GossipNode>();
        for (var i = 0; i < Nodes; i++)
        {
            nodes.Add(await cluster.StartAsync($"node-{i}", Discover, [.. nodes.TakeLast(1)]));
        }

        await AreAllConnectedAsync(nodes);
        await Cluster.PublishAsync(nodes[0], "hello");
        await Cluster.ConvergeAsync(1, [.. nodes]);

        var kept = Path.Combine(cluster.DirectoryOf("node-2"), "peers");
        await Cluster.UntilAsync(
            () => Task.FromResult(File.Exists(kept) && File.ReadLines(kept).Count() == Nodes),
            () => "the addresses are not kept");
        await cluster.StopAsync(nodes[2]);
        nodes[2] = await cluster.StartAsync("node-2", Discover);
        await AreAllConnectedAsync(nodes);
    }

    private static GossipOptions Discover(GossipOptions options) =>
        options with { Discovery = new() };

    private static Task AreAllConnectedAsync(List<GossipNode> nodes) => Cluster.UntilAsync(
        () => Task.FromResult(nodes.All(node => node.Peers()
            .Where(p => p.State == "connected").DistinctBy(p => p.Did).Count() == Nodes - 1)),
        () => string.Join('\n', nodes.Select(node => string.Join(
            ", ", node.Peers().Select(p => $"{p.Address} {p.State} {p.LastError}")))));
}
