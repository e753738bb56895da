using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Memory;

namespace Gossip.NodeSimulation;

/// <summary>
/// The application's database, which all members share and no fault affects. A transaction must
/// not wait for virtual time, because another writer would then block the only thread.
/// </summary>
internal sealed class SharedDatabase(DbContextOptions<SharedDatabase> options) : DbContext(options)
{
    /// <summary>
    /// Compiled queries outlast a run. EF Core's own cache would queue scans at moments that
    /// depend on earlier runs.
    /// </summary>
    private static readonly MemoryCache Queries =
        new(new MemoryCacheOptions { ExpirationScanFrequency = TimeSpan.MaxValue });

    public static void Configure(DbContextOptionsBuilder builder, World world) =>
        builder.UseSqlite($"Data Source={world.PathOf("shared.db")}").UseMemoryCache(Queries);

    public static void Create(World world)
    {
        var builder = new DbContextOptionsBuilder<SharedDatabase>();
        Configure(builder, world);
        using var database = new SharedDatabase(builder.Options);
        database.Database.EnsureCreated();

        // Without a pool, each poll would create and delete the write-ahead log.
        database.Database.ExecuteSqlRaw("PRAGMA journal_mode = DELETE");
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}
