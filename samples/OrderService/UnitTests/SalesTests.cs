using Gossip.TestKit;
using OrderService.Orders;
using OrderService.Projections;

namespace OrderService.UnitTests;

public sealed class SalesTests
{
    [Fact]
    public async Task A_cancellation_reduces_the_revenue_also_after_a_restart()
    {
        await using var sales =
            await TopicActorTester.StartAsync(() => new Sales(), OrderMessages.Types());
        await sales.DeliverAsync(new OrderPlaced("shop1-1", "Ada", 12.5m));
        await sales.DeliverAsync(new OrderPlaced("shop1-2", "Ben", 30m));

        await sales.RestartAsync();
        await sales.DeliverAsync(new OrderCancelled("shop1-2", 30m));

        Assert.Equal(
            new SalesFigures(Orders: 2, Revenue: 12.5m, Cancelled: 1),
            await sales.AskAsync<SalesFigures>(new GetSales()));
    }

    [Fact]
    public async Task Both_sides_of_a_partition_take_orders_and_agree_afterwards()
    {
        await using var cluster = await TestCluster.StartAsync(2, OrderMessages.Types());
        await cluster.AttachAsync("orders", "sales", () => new Sales());

        cluster.Partition(0);
        await cluster[0].PublishAsync("orders", new OrderPlaced("shop1-1", "Ada", 10m));
        await cluster[1].PublishAsync("orders", new OrderPlaced("shop2-1", "Ben", 5m));
        cluster.Heal();
        await cluster.WaitForConvergenceAsync();

        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(
                new SalesFigures(Orders: 2, Revenue: 15m, Cancelled: 0),
                await node.AskAsync<SalesFigures>("sales", new GetSales()));
        }
    }
}
