using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Samples.Manual;

/// <summary>Runs the examples of the pages in docs/ that need only a node and one peer.</summary>
public static class ManualSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var peer = await Samples.StartAsync(stop);
        await peer.JoinAsync(new TopicName("orders"), stop);
        await HostingPage.WithoutHostAsync(
            new() { Listen = null, Bootstrap = [peer.Address!] },
            new() { Messages = new MessageTypes().Add<Order>("order") },
            async node =>
            {
                var topic = new TopicName("orders");
                await node.PublishManyAsync<object>(
                    topic.Value, ["hello", "one", "two", new Order("beer", 2), "paid"], stop);
                await TopicActorsPage.AttachAsync(node, topic, output, stop);
                await EntitiesPage.SendAsync(node, output, stop);
            },
            stop);
    }
}
