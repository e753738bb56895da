using Akka.Actor;
using Gossip.Actors;
using OrderService.Orders;

namespace OrderService.Projections;

public sealed record GetSales;

public sealed record SalesState(int Orders, decimal Revenue);

public sealed class Sales : TopicActor<OrderEvent>
{
    private SalesState _state = new(0, 0);

    public Sales()
    {
        State(() => _state, state => _state = state);
        Receive<GetSales>(_ => Sender.Tell(_state));
    }

    protected override Task OnMessageAsync(OrderEvent message, CancellationToken stop)
    {
        if (message is OrderPlaced placed)
        {
            _state = new(_state.Orders + 1, _state.Revenue + placed.Amount);
        }

        return Task.CompletedTask;
    }
}
