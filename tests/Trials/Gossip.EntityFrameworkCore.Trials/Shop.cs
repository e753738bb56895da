using Gossip.Actors;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>A new database, and the instances in this process that share it.</summary>
internal sealed class Shop(PostgresServer? server) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-ef-");
    private readonly List<ShopInstance> _instances = [];

    public string Connection { get; private set; } = "";

    /// <summary>With this connection string, SQLite fails soon if its file is locked.</summary>
    public string ImpatientConnection =>
        server is null ? $"{Connection};Default Timeout=2" : Connection;

    /// <summary>Chooses the provider and the database, in place of <see cref="Connection"/>.
    /// </summary>
    public Action<DbContextOptionsBuilder>? Provider { get; init; }

    /// <summary>Creates the database on a server, or else with SQLite.</summary>
    public static async Task<Shop> CreateAsync(PostgresServer? server)
    {
        var shop = new Shop(server);
        shop.Connection = server is null
            ? $"Data Source={shop.PathOf("shop.db")};Default Timeout=120"
            : await server.CreateDatabaseAsync();
        await using var db = shop.Open();
        await db.Database.EnsureCreatedAsync();
        return shop;
    }

    /// <summary>Creates another database of the same kind.</summary>
    public Task<Shop> CreateSiblingAsync() => CreateAsync(server);

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Opens a context that belongs to no instance.</summary>
    public ShopContext Open()
    {
        var options = new DbContextOptionsBuilder<ShopContext>();
        Configure(options);
        return new(options.Options);
    }

    /// <summary>Adds an instance that has not started and has no peers.</summary>
    public ShopInstance Add(
        DbOutboxOptions? outbox = null, Action<IServiceCollection>? services = null,
        bool onDisk = true, GossipOptions? settings = null, GossipDependencies? parts = null)
    {
        var node = (settings ?? new()) with
        {
            DataDirectory = onDisk ? PathOf($"node{_instances.Count}") : null,
            AllowInMemory = true,
            Listen = "127.0.0.1:0",
        };
        _instances.Add(new(Configure, node, outbox, services, parts));
        return _instances[^1];
    }

    public Task<ShopInstance> StartAsync(
        DbOutboxOptions? outbox = null, Action<IServiceCollection>? services = null) =>
        Add(outbox, services).StartAsync();

    public async Task WaitForRowsAsync(int count)
    {
        await using var db = Open();
        await Cluster.UntilAsync(
            async () => await db.Outbox.CountAsync() == count,
            () => $"The outbox has {db.Outbox.Count()} rows instead of {count}.");
    }

    /// <summary>Kills the server, or locks SQLite's file, while something else happens.</summary>
    public async Task InterruptDatabaseAsync(Func<Task> meanwhile)
    {
        if (server is null)
        {
            await using var db = Open();
            await using var writeLock = await db.Database.BeginTransactionAsync();
            await meanwhile();
            return;
        }

        await server.KillAsync();
        await meanwhile();
        await server.StartAsync();
        ClearPool();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            await instance.DisposeAsync();
        }

        ClearPool();
        _folder.Delete(recursive: true);
    }

    private void Configure(DbContextOptionsBuilder options) =>
        (Provider ?? (o => ShopContext.Configure(o, Connection)))(options);

    private void ClearPool()
    {
        using var db = Open();
        switch (db.Database.GetDbConnection())
        {
            case SqliteConnection sqlite:
                SqliteConnection.ClearPool(sqlite);
                break;
            case NpgsqlConnection postgres:
                NpgsqlConnection.ClearPool(postgres);
                break;
        }
    }
}
