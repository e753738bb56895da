using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Shop;

namespace Tutorial;

/// <summary>
/// The program of docs/getting-started.md. The tests only compile it, because it needs fixed ports.
/// </summary>
public static class ShopProgram
{
    public static async Task RunAsync(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<OrderPlaced>("order-placed")
            .PartitionBy<OrderPlaced>(order => order.Customer)
            .WithConsumerGroup<Invoicer, OrderPlaced>("ordering/orders", group: "invoicing");
        builder.Services.AddHostedService<Display>();

        var app = builder.Build();
        app.MapPost("/orders", async (OrderPlaced order, IGossipPublisher publisher) =>
        {
            // When this call returns, the message is on the disk of this instance.
            var options = new PublishOptions { MessageId = $"placed/{order.Id}" };
            await publisher.PublishAsync("ordering/orders", order, options);
            return Results.Accepted();
        });
        app.MapGossip("/gossip"); // The dashboard, and the API for the gossip command.
        await app.RunAsync();
    }
}
