using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/publishing.md.</summary>
public static class PublishingPage
{
    public static GossipDependencies RegisterTypes()
    {
        var dependencies = new GossipDependencies
        {
            Messages = new MessageTypes().Add<Order>("order"),
        };
        return dependencies;
    }

    public static async Task<TopicName> PublishAsync(
        GossipNode node, TextWriter output, CancellationToken stop)
    {
        var topic = new TopicName("orders");
        await node.JoinAsync(topic, stop);
        var receipt = await node.PublishAsync(topic, "hello"u8.ToArray(), stop);

        var receipts = await node.PublishAsync(
            topic,
            [
                new Payload("""{"n":1}"""u8.ToArray(), [new("content-type", "application/json")]),
                new Payload("two"u8.ToArray()),
            ],
            stop);

        await node.PublishAsync(topic, new Order("beer", 2), stop);

        var options = new PublishOptions { Acks = Acks.Peers(1), Key = new PublishKey("order-17") };
        try
        {
            await node.PublishAsync(topic, [new Payload("paid"u8.ToArray())], options, stop);
        }
        catch (AcknowledgementException e)
        {
            // The message is published. Repeat the call with the same publish key to wait again.
            await output.WriteLineAsync($"{e.Receipts[0].Holders.Length} peers have it so far.");
        }

        await output.WriteLineAsync($"published at {receipt.Position} and {receipts[1].Position}");
        return topic;
    }
}
