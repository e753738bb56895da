using Gossip.Actors;

namespace Shop;

public sealed record OrderPlaced(string Product);

public sealed class Sales : TopicActor<OrderPlaced>
{
    private int _orders;

    // The node saves this state together with the actor's position in the topic.
    public Sales() => State(() => _orders, orders => _orders = orders);

    protected override Task OnMessageAsync(OrderPlaced order, CancellationToken stop)
    {
        _orders++;
        Console.WriteLine($"Order {_orders}: {order.Product}");
        return Task.CompletedTask;
    }
}
