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
public sealed record SalesLedger(int Orders, decimal Revenue, int Cancelled);

/// <summary>
/// A projection in memory. The node saves its state together with its position in the topic, so a
/// restart counts nothing twice. If an outbox publishes an event again, the node hides the copy.
/// </summary>
public sealed class Sales : TopicActor<OrderEvent>
{
    private SalesLedger _ledger = new(0, 0, 0);

    public Sales()
    {
        State(() => _ledger, ledger => _ledger = ledger);
        Receive<GetSales>(_ =>
            Sender.Tell(new SalesFigures(_ledger.Orders, _ledger.Revenue, _ledger.Cancelled)));
    }

    protected override Task OnMessageAsync(OrderEvent message, CancellationToken stop)
    {
        _ledger = Count(message);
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
