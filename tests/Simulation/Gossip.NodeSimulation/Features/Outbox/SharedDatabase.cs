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

    public static void Configure(
        DbContextOptionsBuilder builder, World world, string file = "shared.db") =>
        builder.UseSqlite($"Data Source={world.PathOf(file)}").UseMemoryCache(Queries);

    public static void Create(World world)
    {
        using var database = Open(world);
        CreateTables(database);
    }

    public static void CreateTables(DbContext database)
    {
        database.Database.EnsureCreated();

        // Without a pool, each poll would create and delete the write-ahead log.
        database.Database.ExecuteSqlRaw("PRAGMA journal_mode = DELETE");
    }

    /// <summary>Makes a row unreadable for a time, as one of a newer release would be.</summary>
    public void Jam(World world, string marker, TimeSpan time)
    {
        Database.ExecuteSql(
            $"UPDATE GossipOutbox SET Headers = '!' || Headers WHERE instr(Headers, {marker})");
        world.Loop.Schedule(time, () =>
        {
            using var database = Open(world);
            database.Database.ExecuteSql($"""
                UPDATE GossipOutbox SET Headers = substr(Headers, 2) WHERE instr(Headers, {marker})
                """);
        });
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();

    private static SharedDatabase Open(World world)
    {
        var builder = new DbContextOptionsBuilder<SharedDatabase>();
        Configure(builder, world);
        return new(builder.Options);
    }
}
