using Akka.Actor;
using Gossip.Actors;
using OrderService.Orders;

namespace OrderService.Projections;

public sealed record GetSales;

/// <summary>
/// Version 1 called this class SalesState, and had no member Cancelled. The state is stored by
/// member name, so neither change needs an upgrade function.
/// </summary>
public sealed record SalesFigures(int Orders, decimal Revenue, int Cancelled);

/// <summary>
/// A projection in memory. The node saves its state together with its position in the topic, so
/// each event counts once.
/// </summary>
public sealed class Sales : TopicActor<OrderEvent>
{
    private SalesFigures _figures = new(0, 0, 0);

    public Sales()
    {
        State(() => _figures, figures => _figures = figures);
        Receive<GetSales>(_ => Sender.Tell(_figures));
    }

    protected override Task OnMessageAsync(OrderEvent message, CancellationToken stop)
    {
        _figures = message switch
        {
            OrderPlaced placed => _figures with
            {
                Orders = _figures.Orders + 1,
                Revenue = _figures.Revenue + placed.Amount,
            },
            OrderCancelled cancelled => _figures with
            {
                Cancelled = _figures.Cancelled + 1,
                Revenue = _figures.Revenue - cancelled.Amount,
            },
            _ => _figures,
        };
        return Task.CompletedTask;
    }
}
