using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples;

/// <summary>Publishes orders from a stream, and turns each into a line of another topic.</summary>
public static class StreamsSample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, AllowInMemory = true },
            new GossipDependencies { Messages = new MessageTypes().Add<Order>("order") },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        var (publisher, subscriber, system) = (node, node, node.System);
        Order[] orders = [new("beer", 2), new("soup", 1)];

        await Source.From(orders)
            .RunWith(GossipSink.Publish<Order>(publisher, "orders"), system.Materializer());

        _ = GossipSource.Committable<Order>(subscriber, "orders", name: "billing")
            .Via(GossipFlow.PublishEach<Message<Order>>(
                publisher, "bills", order => $"{order.Value.Count} x {order.Value.What}"))
            .RunWith(GossipSink.Acknowledge<Order>(), system.Materializer());

        await GossipSource.Subscribe<string>(subscriber, "bills")
            .Take(2)
            .RunForeach(bill => output.WriteLine(bill.Value), system.Materializer());
    }
}
