using Akka.Actor;
using Gossip.Actors;

namespace Gossip.Samples.Testing;

public sealed record OrderPlaced(string Product, int Quantity);

public sealed record LargeOrder(string Product);

public sealed record GetTotal;

public sealed class Sales : TopicActor<OrderPlaced>
{
    private Totals _totals = new(0);

    public Sales()
    {
        State(() => _totals, totals => _totals = totals);
        Receive<GetTotal>(_ => Sender.Tell(_totals.Items));
    }

    protected override Task OnMessageAsync(OrderPlaced message, CancellationToken stop)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(message.Quantity);
        _totals = new(_totals.Items + message.Quantity);
        if (message.Quantity >= 100)
        {
            PublishMessage("alerts", new LargeOrder(message.Product));
        }

        return Task.CompletedTask;
    }

    private sealed record Totals(int Items);
}

/// <summary>The next version of <see cref="Sales"/>, which has renamed a member.</summary>
public sealed class SalesV2 : TopicActor<OrderPlaced>
{
    private Totals _totals = new(0);

    public SalesV2()
    {
        State(
            () => _totals,
            totals => _totals = totals,
            version: 2,
            upgrade: (_, old) => new Totals(old.GetProperty("Items").GetInt32()));
        Receive<GetTotal>(_ => Sender.Tell(_totals.Sold));
    }

    protected override Task OnMessageAsync(OrderPlaced message, CancellationToken stop)
    {
        _totals = new(_totals.Sold + message.Quantity);
        return Task.CompletedTask;
    }

    private sealed record Totals(int Sold);
}

public sealed class Checkout(IGossipPublisher publisher)
{
    public Task BuyAsync(string product) =>
        publisher.PublishAsync("orders", new OrderPlaced(product, 1));
}

public sealed class Warehouse(IGossipSubscriber subscriber)
{
    public async Task RunAsync()
    {
        var options = new SubscribeOptions { Name = "warehouse" };
        await foreach (var order in subscriber.SubscribeAsync<OrderPlaced>("orders", options))
        {
            await order.AcknowledgeAsync();
        }
    }
}
