using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.EntityFrameworkCore;

/// <summary>The code of docs/ef-core.md, which Gossip.EntityFrameworkCore.Tests runs.</summary>
public static class OutboxSample
{
    public static void Register(HostApplicationBuilder builder, string connectionString)
    {
        builder.Services.AddDbContext<SalesContext>(db => db.UseSqlite(connectionString));
        builder.Services.AddGossipOutbox<SalesContext>();
        var gossip = builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<SaleRecorded>("sale-recorded")
            .PartitionBy<SaleRecorded>(sale => sale.Customer);

        gossip.UseInbox<SalesContext>();
        gossip.WithConsumerGroup<ReceiptWriter, SaleRecorded>("sales/events", "receipts");
    }

    public static void RegisterJob(HostApplicationBuilder builder, string connectionString)
    {
        builder.Services.AddDbContext<SalesContext>(db => db.UseSqlite(connectionString));
        builder.Services.AddGossipOutbox<SalesContext>();
        builder.Services.AddGossipMessages()
            .AddMessage<SaleRecorded>("sale-recorded")
            .PartitionBy<SaleRecorded>(sale => sale.Customer);
    }

    public static async Task RecordAsync(SalesContext db)
    {
        var sale = new Sale(Guid.CreateVersion7(), "Ada", 12.50m);
        db.Sales.Add(sale);
        db.Publish("sales/events", new SaleRecorded(sale.Id, sale.Customer));
        await db.SaveChangesAsync();
    }

    public static void Remind(SalesContext db, Sale sale)
    {
        db.Publish("sales/mail", $"How was your purchase, {sale.Customer}?", new PublishOptions
        {
            Delay = TimeSpan.FromDays(3),
            DelayKey = $"survey/{sale.Id}",
        });
    }

    public static async Task CancelAsync(SalesContext db, Sale sale)
    {
        db.CancelDelayed("sales/mail", $"survey/{sale.Id}");
        await db.SaveChangesAsync();
    }

    public static async Task WriteValuesAsync(SalesContext db, Sale sale)
    {
        db.PutLatest("last-sales", sale.Customer, new SaleRecorded(sale.Id, sale.Customer));
        db.DeleteLatest("open-carts", sale.Customer);
        await db.SaveChangesAsync();
    }
}

public sealed class SalesContext(DbContextOptions<SalesContext> options) : DbContext(options)
{
    public DbSet<Sale> Sales => Set<Sale>();

    public DbSet<Receipt> Receipts => Set<Receipt>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}

public sealed record Sale(Guid Id, string Customer, decimal Total);

public sealed record Receipt(Guid Id, Guid SaleId);

public sealed record SaleRecorded(Guid SaleId, string Customer);

public sealed class ReceiptWriter(SalesContext db) : IMessageHandler<SaleRecorded>
{
    public Task HandleAsync(Message<SaleRecorded> message, CancellationToken cancellationToken)
    {
        db.Receipts.Add(new Receipt(Guid.CreateVersion7(), message.Value.SaleId));
        db.Publish("sales/mail", $"Here is your receipt, {message.Value.Customer}.");
        return Task.CompletedTask;
    }
}
