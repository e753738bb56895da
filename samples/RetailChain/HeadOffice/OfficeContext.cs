using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace RetailChain.HeadOffice;

public sealed record Receipt(Guid Id, string Shop, Guid SaleId, string Customer, decimal Amount);

public sealed class OfficeContext(DbContextOptions<OfficeContext> options) : DbContext(options)
{
    public DbSet<Receipt> Receipts => Set<Receipt>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}
