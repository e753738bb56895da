using Akka.Actor;
using Gossip.Actors;
using OrderService.Orders;

namespace OrderService.Projections;

public sealed record GetSales;

public sealed record SalesFigures(int Orders, decimal Revenue, int Cancelled);

/// <summary>
/// Version 1 called this class SalesState, and had only the first two members. The state is stored
/// by member name, so neither change needs an upgrade function.
/// </summary>
public sealed record SalesLedger(
    int Orders, decimal Revenue, int Cancelled, string[]? RecentEvents = null);

/// <summary>
/// A projection in memory. The node saves its state together with its position in the topic, so a
/// restart counts nothing twice. But with a shared database, a killed instance can return as
/// another node. Its outbox then publishes its last batch again, and this actor gets both copies.
/// </summary>
public sealed class Sales : TopicActor<OrderEvent>
{
    /// <summary>A batch has at most 1,024 events, and every instance can repeat one.</summary>
    private const int RecentEventsMax = 4096;

    private SalesLedger _ledger = new(0, 0, 0);

    public Sales()
    {
        State(() => _ledger, ledger => _ledger = ledger);
        Receive<GetSales>(_ =>
            Sender.Tell(new SalesFigures(_ledger.Orders, _ledger.Revenue, _ledger.Cancelled)));
    }

    protected override Task OnMessageAsync(OrderEvent message, CancellationToken stop)
    {
        var key = $"{message.GetType().Name}/{message.OrderId}";
        var recent = _ledger.RecentEvents ?? [];
        if (!recent.Contains(key))
        {
            string[] events = [.. recent.TakeLast(RecentEventsMax - 1), key];
            _ledger = Count(message) with { RecentEvents = events };
        }

        return Task.CompletedTask;
    }

    private SalesLedger Count(OrderEvent message) => message switch
    {
        OrderPlaced placed => _ledger with
        {
            Orders = _ledger.Orders + 1,
            Revenue = _ledger.Revenue + placed.Amount,
        },
        OrderCancelled cancelled => _ledger with
        {
            Cancelled = _ledger.Cancelled + 1,
            Revenue = _ledger.Revenue - cancelled.Amount,
        },
        _ => _ledger,
    };
}
