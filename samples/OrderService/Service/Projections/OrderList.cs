using Gossip.Actors;
using OrderService.Orders;

namespace OrderService.Projections;

/// <summary>
/// A projection into a database. While the database fails, the node retries the message and reports
/// degraded health. A message can arrive again after a crash, so every write is idempotent.
/// </summary>
public sealed class OrderList : TopicActor<OrderEvent>
{
    private readonly OrderTable _table;

    public OrderList(OrderTable table)
    {
        _table = table;
        Stateless();
    }

    protected override Task OnMessageAsync(OrderEvent message, CancellationToken stop) =>
        message switch
        {
            OrderPlaced placed => _table.AddIfAbsentAsync(placed, stop),
            OrderCancelled cancelled => _table.MarkCancelledAsync(cancelled.OrderId, stop),
            _ => Task.CompletedTask,
        };
}
