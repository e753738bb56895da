using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Shop;

namespace Tutorial;

/// <summary>
/// The program of docs/getting-started.md. The tests only compile it, because it needs a seed.
/// </summary>
public static class ShopProgram
{
    public static async Task RunAsync(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddGossipNode();
        builder.Services.AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithGossip(builder.Configuration.GetSection("Gossip"), gossip => gossip
                .AddMessage<OrderPlaced>("order-placed"))
            .WithTopicActor<Sales>("orders", name: "sales"));

        using var host = builder.Build();
        await host.StartAsync();

        var publisher = host.Services.GetRequiredService<IGossipPublisher>();
        Console.WriteLine("Type a product to order it, or an empty line to exit.");
        while (Console.ReadLine() is { Length: > 0 } product)
        {
            await publisher.PublishAsync("orders", new OrderPlaced(product));
        }

        await host.StopAsync();
    }
}
