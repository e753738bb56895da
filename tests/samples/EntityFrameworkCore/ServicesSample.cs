using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.EntityFrameworkCore.Services;

/// <summary>The code of docs/services.md, which Gossip.EntityFrameworkCore.Tests runs.</summary>
public static class ServicesSample
{
    public static void RegisterPayment(HostApplicationBuilder builder)
    {
        builder.Services.AddDbContext<PaymentContext>(
            db => db.UseNpgsql(builder.Configuration.GetConnectionString("payment")));
        builder.Services.AddGossipOutbox<PaymentContext>();
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddShopMessages()
            .UseInbox<PaymentContext>()
            .WithEventHandler<Charger, OrderPlaced>("ordering/orders", group: "payment-charging");
    }

    public static async Task PlaceOrderAsync(
        IGossipRequester requester, DbContext db, Guid id, string sku)
    {
        var price = await requester.RequestAsync<PriceQuery, Price>("catalog/prices", new(sku));
        db.Publish("ordering/orders", new OrderPlaced(id, price.Amount));
        db.Publish("ordering/timers", new PaymentDue(id), new PublishOptions
        {
            Delay = TimeSpan.FromMinutes(30),
            DelayKey = $"payment/{id}",
        });
        await db.SaveChangesAsync();
    }
}

public sealed record PriceQuery(string Sku);

public sealed record Price(decimal Amount);

public sealed record PaymentDue(Guid OrderId);

public sealed record OrderPlaced(Guid OrderId, decimal Total);

public sealed record OrderPaid(Guid OrderId);

public static class ShopMessages
{
    public static GossipBuilder AddShopMessages(this GossipBuilder gossip) => gossip
        .AddMessage<OrderPlaced>("order-placed").PartitionBy<OrderPlaced>(m => $"{m.OrderId}")
        .AddMessage<OrderPaid>("order-paid").PartitionBy<OrderPaid>(m => $"{m.OrderId}");
}

public sealed class Charger(PaymentContext db) : IMessageHandler<OrderPlaced>
{
    public Task HandleAsync(Message<OrderPlaced> message, CancellationToken cancellationToken)
    {
        var order = message.Value;
        if (order.Total <= 0)
        {
            throw new PermanentFailureException($"Order {order.OrderId} has nothing to charge.");
        }

        db.Charges.Add(new Charge(order.OrderId, order.Total));
        db.Publish("payment/payments", new OrderPaid(order.OrderId));
        return Task.CompletedTask;
    }
}

public sealed record Charge(Guid Id, decimal Total);

public sealed class PaymentContext(DbContextOptions<PaymentContext> options) : DbContext(options)
{
    public DbSet<Charge> Charges => Set<Charge>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}
