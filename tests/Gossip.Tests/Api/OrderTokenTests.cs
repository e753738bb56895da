using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

[Slow]
public sealed class OrderTokenTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task The_next_node_waits_for_the_message_and_then_needs_only_its_own()
    {
        await using var cluster = new Cluster();
        var first = await cluster.StartAsync("first", null);
        var next = await cluster.StartAsync("next", null);
        var token = await first.CreateOrderTokenAsync([await first.PublishAsync("news", "1")]);

        var waiting = next.WaitForOrderTokenAsync("news", token);
        await next.PublishAsync("news", "unrelated");
        Assert.False(waiting.IsCompleted);
        next.Discover(first.Address!);
        await waiting.WaitAsync(Deadline);
        var receipt = await next.PublishAsync("news", "2");

        Assert.Equal(["unrelated", "1", "2"], await Cluster.ReadAllAsync(next));
        Assert.Equal(
            await next.CreateOrderTokenAsync([receipt]),
            await next.CreateOrderTokenAsync([receipt], token));
    }

    [Fact]
    public async Task The_receipt_of_a_repeated_id_does_not_set_the_token_back()
    {
        await using var cluster = new Cluster();
        var first = await cluster.StartAsync("first", null);
        var next = await cluster.StartAsync("next", null, first);
        var options = new PublishOptions { MessageId = "old" };
        await next.PublishAsync("news", "old", options);
        var token = await first.CreateOrderTokenAsync([await first.PublishAsync("news", "new")]);
        await next.WaitForOrderTokenAsync("news", token).WaitAsync(Deadline);

        var repeat = await next.PublishAsync("news", "old", options);

        Assert.Contains(token, (await next.CreateOrderTokenAsync([repeat], token)).Split(','));
    }

    [Fact]
    public async Task A_new_node_reaches_a_token_whose_message_retention_has_deleted()
    {
        await using var cluster = new Cluster();
        var second = TimeSpan.FromSeconds(1);
        var first = await cluster.StartAsync("first", options => options with
        {
            Retention = new() { Keep = second, Grace = second, SweepInterval = second },
        });
        var token = await first.CreateOrderTokenAsync([await first.PublishAsync("news", "old")]);
        await first.PublishAsync("news", "new");
        await Cluster.UntilAsync(
            async () => !(await Cluster.ReadAllAsync(first)).Contains("old"), () => "It is kept.");

        var next = await cluster.StartAsync("next", null, first);
        await next.WaitForOrderTokenAsync("news", token).WaitAsync(Deadline);

        Assert.DoesNotContain("old", await Cluster.ReadAllAsync(next));
    }

    [Fact]
    public async Task A_token_that_was_cut_is_refused()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("node", null);
        var token = await node.CreateOrderTokenAsync([await node.PublishAsync("news", "1")]);

        await Assert.ThrowsAsync<FormatException>(
            () => node.WaitForOrderTokenAsync("news", token[..^3]));
    }
}
