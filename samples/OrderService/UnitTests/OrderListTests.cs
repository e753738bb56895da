using Gossip.TestKit;
using Microsoft.Data.Sqlite;
using OrderService.Orders;
using OrderService.Projections;

namespace OrderService.UnitTests;

public sealed class OrderListTests : IDisposable
{
    private static readonly OrderPlaced Order = new("shop1-1", "Ada", 12.5m);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("order-list-");
    private readonly OrderTable _table;

    public OrderListTests() =>
        _table = new($"Data Source={_directory.FullName}/orders.db; Pooling=false");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task An_event_that_arrives_again_changes_nothing()
    {
        await using var list = await StartAsync();

        await list.DeliverAsync(Order);
        await list.DeliverAsync(new OrderCancelled(Order.OrderId, Order.Amount));
        await list.DeliverAsync(Order);

        Assert.Equal([new("shop1-1", "Ada", 12.5m, IsCancelled: true)], await _table.ListAsync());
    }

    [Fact]
    public async Task An_order_is_written_when_the_database_is_back()
    {
        await using var list = await StartAsync();
        _directory.Delete();
        await Assert.ThrowsAsync<SqliteException>(() => list.DeliverAsync(Order));

        _directory.Create();
        await list.ResumeAsync();

        Assert.Equal([new("shop1-1", "Ada", 12.5m, IsCancelled: false)], await _table.ListAsync());
    }

    private Task<TopicActorTester> StartAsync() =>
        TopicActorTester.StartAsync(() => new OrderList(_table), OrderMessages.Types());
}
