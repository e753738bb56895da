using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>The database of the application that the trials and tests run.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<Letter> Letters => Set<Letter>();

    public DbSet<OutboxMessage> Outbox => Set<OutboxMessage>();

    public static void Configure(DbContextOptionsBuilder options, string connection) =>
        _ = connection.StartsWith("Host=", StringComparison.Ordinal)
            ? options.UseNpgsql(connection)
            : options.UseSqlite(connection);

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddGossipTables();
        modelBuilder.Entity<Order>().HasIndex(order => new { order.Customer, order.Number })
            .IsUnique();
    }
}

/// <summary>Both a row and a message. Each customer's orders have rising numbers.</summary>
internal sealed class Order
{
    public Guid Id { get; init; } = Guid.CreateVersion7();

    public int Customer { get; init; }

    public int Number { get; set; }
}

/// <summary>It has no unique key on its order, so only the inbox prevents a second one.</summary>
internal sealed class Invoice
{
    public long Id { get; init; }

    public Guid OrderId { get; init; }
}

/// <summary>The result of the message that is published with an invoice.</summary>
internal sealed class Letter
{
    public long Id { get; init; }

    public Guid OrderId { get; init; }
}
