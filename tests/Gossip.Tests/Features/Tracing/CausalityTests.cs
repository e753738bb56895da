using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Diagnosis;

[Row("G46")]
[Slow]
public sealed class CausalityTests
{
    private const string Topic = "chat";

    [Theory]
    [InlineData(Topic)]
    [InlineData("memory:chat")]
    public async Task Messages_on_both_sides_of_a_partition_are_concurrent(string topic)
    {
        await using var cluster = await StartAsync(2, topic);
        var question = await cluster[0].PublishAsync(topic, "question");
        await cluster.WaitForConvergenceAsync();
        cluster.Partition(0);
        var left = await cluster[0].PublishAsync(topic, "left");
        var right = await cluster[1].PublishAsync(topic, "right");
        Assert.Equal(CausalOrder.Unknown, await CompareAsync(cluster[0].Node, left, right));

        cluster.Heal();
        await cluster.WaitForConvergenceAsync();

        foreach (var node in cluster.Nodes.Select(member => member.Node))
        {
            Assert.Equal(CausalOrder.Concurrent, await CompareAsync(node, left, right));
            Assert.Equal(CausalOrder.Before, await CompareAsync(node, question, right));
            Assert.Equal(CausalOrder.After, await CompareAsync(node, right, question));
        }
    }

    [Fact]
    public async Task An_order_is_unknown_only_on_the_node_that_has_deleted_what_it_needs()
    {
        await using var cluster = await StartAsync(2, Topic);
        var purged = cluster[0].Node;
        var old = await purged.PublishAsync(Topic, "old");
        await cluster.WaitForConvergenceAsync();
        await cluster[1].PublishAsync(Topic, "names the old one");
        await cluster.WaitForConvergenceAsync();
        await purged.PurgeTopicAsync(Topic, force: true);
        cluster.Partition(0);
        var left = await purged.PublishAsync(Topic, "left");
        var right = await cluster[1].PublishAsync(Topic, "right");
        cluster.Heal();
        await Cluster.UntilAsync(
            async () => await CompareAsync(purged, right, right) == CausalOrder.Same
                && await CompareAsync(cluster[1].Node, left, left) == CausalOrder.Same,
            () => "The nodes have not exchanged their messages.");
        var last = await purged.PublishAsync(Topic, "last");

        Assert.Equal(CausalOrder.Unknown, await CompareAsync(purged, old, right));
        Assert.Equal(CausalOrder.Unknown, await CompareAsync(purged, left, right));
        Assert.Equal(CausalOrder.Before, await CompareAsync(purged, right, last));
        Assert.Equal(CausalOrder.Before, await CompareAsync(cluster[1].Node, old, right));
        Assert.Equal(CausalOrder.Concurrent, await CompareAsync(cluster[1].Node, left, right));
        var clock = await purged.FindClockAsync(await purged.TraceAsync(last.Id, null), default);
        Assert.False(clock!.IsComplete);
    }

    [Fact]
    public async Task An_order_is_found_through_more_logs_than_a_header_names()
    {
        await using var cluster = await StartAsync(1, Topic);
        var node = cluster[0].Node;
        List<PublishReceipt> receipts = [];
        for (var i = 0; i < 40; i++)
        {
            receipts.Add(await node.PublishAsync(Topic, "text"));
            await node.EndLogAsync(new(Topic));
        }

        var route = await node.TraceAsync(receipts[^1].Id, null);
        var history = await node.FindClockAsync(route, default);

        Assert.Equal(CausalOrder.Before, await CompareAsync(node, receipts[0], receipts[^1]));
        Assert.Equal((40, true), (history!.Clock.Components.Count, history.IsComplete));
    }

    [Fact]
    public async Task The_injected_reader_orders_a_batch_and_explains_wrong_arguments()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossip(
            new GossipOptions { Listen = "127.0.0.1:0", AllowInMemory = true });
        using var host = builder.Build();
        var reader = host.Services.GetRequiredService<ICausalityReader>();
        await host.StartAsync();
        var batch = await host.Services.GetRequiredService<IGossipPublisher>()
            .PublishManyAsync<string>(Topic, ["one", "two"]);
        var prefix = batch[0].Id[..8];

        Assert.Equal(CausalOrder.Before, await CompareAsync(reader, batch[0], batch[1]));
        Assert.Equal(CausalOrder.After, await CompareAsync(reader, batch[1], batch[0]));
        Assert.Equal(CausalOrder.Same, await reader.CompareAsync(Topic, prefix, batch[0].Id));
        Assert.Equal(CausalOrder.Unknown, await reader.CompareAsync(Topic, prefix, $"{prefix}:2"));
        foreach (var id in new[] { "", "placed/17", prefix[..7], $"{prefix}:-1", $"{prefix}:0:0" })
        {
            var invalid = await Assert.ThrowsAsync<GossipException>(
                () => reader.CompareAsync(Topic, prefix, id));
            Assert.Equal(GossipErrorCodes.EntryInvalid, invalid.Code);
        }

        var unknown = await Assert.ThrowsAsync<GossipException>(
            () => reader.CompareAsync("other", prefix, prefix));
        Assert.Equal(GossipErrorCodes.TopicUnknown, unknown.Code);
        await host.StopAsync();
    }

    private static Task<CausalOrder> CompareAsync(
        ICausalityReader reader, PublishReceipt first, PublishReceipt second) =>
        reader.CompareAsync(first.Topic, first.Id, second.Id);

    private static async Task<TestCluster> StartAsync(int nodes, string topic)
    {
        var cluster = await TestCluster.StartAsync(nodes, options: new()
        {
            Topics = [topic],
            ConfigureNode = (_, options) =>
                options with { Retention = new() { MemoryKeep = TimeSpan.FromHours(1) } },
        });
        cluster.Timeout = TimeSpan.FromMinutes(2);
        return cluster;
    }
}
