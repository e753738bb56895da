using Gossip.Actors;

namespace Gossip.Samples;

/// <summary>Three nodes in one program: each publishes, and each gets what all published.</summary>
public static class ThreeNodesSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var first = await Samples.StartAsync(stop);
        await using var second = await Samples.StartAsync(stop, first);
        await using var third = await Samples.StartAsync(stop, first);
        GossipNode[] nodes = [first, second, third];
        foreach (var (node, text) in nodes.Zip(["red", "green", "blue"]))
        {
            await node.PublishAsync(Samples.Topic, [Samples.Text(text)], stop);
        }

        foreach (var node in nodes)
        {
            // Nodes may deliver concurrent entries in different orders.
            var texts = await node.SubscribeAsync(Samples.Topic, 0, stop)
                .Take(3).Select(Samples.TextOf).Order().ToArrayAsync(stop);
            await output.WriteLineAsync(string.Join(", ", texts), stop);
        }
    }
}
