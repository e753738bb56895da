using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace RetailChain.Shop;

public sealed record Sale(Guid Id, string Customer, string Product, decimal Amount)
{
    public Guid? ReceiptId { get; set; }

    public DateTimeOffset? RemindedAt { get; set; }
}

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Sale> Sales => Set<Sale>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}
