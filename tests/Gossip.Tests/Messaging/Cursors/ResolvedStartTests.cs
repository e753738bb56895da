using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.TestKit;

namespace Gossip.Tests.Cursors;

[Slow]
public sealed class ResolvedStartTests
{
    private static readonly SubscribeOptions Stored = new() { StopAtEnd = true };

    [Fact]
    public async Task A_cursor_covers_the_same_messages_on_a_node_with_another_order()
    {
        await using var cluster = await TestCluster.StartAsync(2, null, new() { Topics = ["t"] });
        cluster.Partition(0);
        await cluster[1].PublishAsync("t", "other");
        await cluster[0].PublishManyAsync<string>("t", ["seen", "unseen"]);
        var seen = await cluster[0].SubscribeAsync<string>("t").FirstAsync();
        cluster.Heal();
        await cluster.WaitForConvergenceAsync();

        var start = await cluster[1].Node.ResolveStartAsync("t", StartAt.After(seen.Cursor));
        var read = await cluster[1]
            .SubscribeAsync<string>("t", Stored with { Start = start.FromPosition }).ToListAsync();

        Assert.Equal(
            [("other", false), ("seen", true), ("unseen", false)],
            read.Select(message => (message.Value, start.Covers(message))));
    }

    [Fact]
    public async Task Two_cursors_can_be_united_and_intersected_for_any_node()
    {
        await using var cluster = await TestCluster.StartAsync(2, null, new() { Topics = ["t"] });
        await cluster[0].PublishAsync("t", "common");
        await cluster.WaitForConvergenceAsync();
        cluster.Partition(0);
        await cluster[0].PublishAsync("t", "left");
        await cluster[1].PublishAsync("t", "right");
        var left = await cluster[0].SubscribeAsync<string>("t").Take(2).LastAsync();
        var right = await cluster[1].SubscribeAsync<string>("t").Take(2).LastAsync();
        cluster.Heal();
        await cluster.WaitForConvergenceAsync();
        await cluster[0].PublishAsync("t", "later");
        await cluster.WaitForConvergenceAsync();

        var first = await cluster[0].Node.ResolveStartAsync("t", StartAt.After(left.Cursor));
        var second = await cluster[0].Node.ResolveStartAsync("t", StartAt.After(right.Cursor));
        var foreign = await cluster[1].Node.ResolveStartAsync("t", StartAt.Now);

        Assert.Equal(["later"], await ReadAfterAsync(SharedReading.Union(first, second)));
        Assert.Equal(
            ["right", "left", "later"],
            await ReadAfterAsync(SharedReading.Intersect(first, second)));
        Assert.Throws<ArgumentException>(() => SharedReading.Union(first, foreign));

        async Task<List<string>> ReadAfterAsync(ResolvedStart start)
        {
            var options = Stored with { Start = StartAt.After(await start.GetCursorAsync()) };
            return await cluster[1].SubscribeAsync<string>("t", options)
                .Select(message => message.Value).ToListAsync();
        }
    }

    [Fact]
    public async Task A_shutdown_is_not_mistaken_for_the_end_of_the_topic()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster[0].PublishAsync("t", "unread");
        var messages = cluster[0].SubscribeAsync<string>("t", Stored);
        await cluster[0].StopAsync();

        var error = await Assert.ThrowsAsync<GossipException>(() => messages.CountAsync().AsTask());

        Assert.Equal(GossipErrorCodes.Stopped, error.Code);
    }
}
