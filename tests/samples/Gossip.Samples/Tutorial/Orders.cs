using Gossip.Actors;
using Microsoft.Extensions.Hosting;

namespace Shop;

public sealed record OrderPlaced(int Id, string Customer);

// The handler of a consumer group runs on one instance for each order.
public sealed class Invoicer : IMessageHandler<OrderPlaced>
{
    public Task HandleAsync(Message<OrderPlaced> message, CancellationToken cancellationToken)
    {
        Console.WriteLine($"Invoice for order {message.Value.Id}");
        return Task.CompletedTask;
    }
}

// A subscription receives every order on every instance.
public sealed class Display(IGossipSubscriber subscriber) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var message in subscriber.SubscribeAsync<OrderPlaced>(
            "ordering/orders", new() { Name = "display" }, stoppingToken))
        {
            Console.WriteLine($"Order {message.Value.Id} from {message.Value.Customer}");
            await message.AcknowledgeAsync(stoppingToken);
        }
    }
}
