using Akka.Streams;
using Akka.Streams.Dsl;
using Gossip.Actors;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.MessageIdTests;

namespace Gossip.Tests.Library;

/// <summary>Which messages a reader gets: filters, and copies with one message id.</summary>
[Row("G25")]
public sealed class MessageSelectionTests
{
    [Fact]
    public async Task A_reader_gets_one_of_two_equal_copies_also_when_it_changes_nodes()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        cluster.Partition(0);
        var (order, refund) = (WithId("order"), WithId("refund"));
        var erased = await a.PublishAsync("news", "secret", WithId("erased"));
        await b.PublishAsync("news", "paid", order);
        await b.PublishAsync("news", "refund b", refund);
        await b.PublishAsync("news", "secret", WithId("erased"));
        await a.PublishAsync("news", "paid", order);
        await a.PublishAsync("news", "refund a", refund);
        await a.EraseAsync(MessageOrigin.EntryOf(erased.Id)!.Value);
        var atA = await a.SubscribeAsync<string>("news").FirstAsync();
        var resumed = new SubscribeOptions { Start = StartAt.After(atA.Cursor) };

        // The copies have not met, so this node cannot know.
        Assert.Equal("paid", (await b.SubscribeAsync<string>("news", resumed).FirstAsync()).Value);

        cluster.Heal();
        await cluster.WaitForConvergenceAsync();
        await a.PublishAsync("news", "end");

        Assert.Equal(["paid", "refund a", "refund b", "secret", "end"], await ReadToEndAsync(a));
        Assert.Equal(
            ["paid", "refund b", "secret", "refund a", "end"],
            await ReadToEndAsync(b, new() { Name = "durable" }));
        Assert.Equal(["refund b", "secret", "refund a", "end"], await ReadToEndAsync(b, resumed));
        Assert.Equal(2, (await Cluster.ReadAllAsync(b)).Count(text => text == "paid"));

        static PublishOptions WithId(string id) => new() { MessageId = id };
    }

    [Fact]
    public async Task A_filter_applies_before_a_message_is_read_and_a_subscription_passes_the_rest()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var gold = new Dictionary<string, string> { ["tier"] = "gold" };
        var placed = new PublishOptions { Subject = "orders.eu.placed", Headers = gold };
        await node.PublishAsync("news", new byte[] { 0xff }, placed with { Subject = "images" });
        await node.PublishAsync("news", "no subject", placed with { Subject = null });
        await node.PublishAsync("news", "no header", placed with { Headers = null });
        await node.PublishManyAsync("news", ["one", "end"], placed);
        var options = new SubscribeOptions
        {
            Name = "durable",
            Filter = new() { Subject = "orders.*.placed", Headers = gold },
        };

        Assert.Equal(["one", "end"], await ReadToEndAsync(node, options));
        var first = await GossipSource.Subscribe<string>(node, "news", options with { Name = null })
            .RunWith(Sink.First<Message<string>>(), node.System.Materializer());
        Assert.Equal(("one", "orders.eu.placed"), (first.Value, first.Subject));
        await Assert.ThrowsAsync<ArgumentException>(
            () => ReadToEndAsync(node, new() { Filter = new() { Subject = "orders.>.placed" } }));
    }
}
