using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>An application's database that has only the tables of the outbox.</summary>
internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}
