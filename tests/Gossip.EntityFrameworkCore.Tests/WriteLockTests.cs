using System.Data.Common;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>The relay on SQLite, where its writes wait for those of the application.</summary>
[Slow]
[Row("G28")]
public sealed class WriteLockTests(PostgresServer server) : DatabaseTests(server)
{
    [Theory, On(Provider.Sqlite)]
    public async Task Rows_are_published_while_the_relay_waits_to_delete_earlier_ones(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var write = new HeldWrite();
        var app = await PublishTwoPartsAsync(shop, write);

        write.Released.SetResult();

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(app, "1", "2");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task Rows_that_could_not_be_deleted_are_repeated_without_copies(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var write = new HeldWrite();
        var app = await PublishTwoPartsAsync(shop, write);

        write.Released.SetException(new TimeoutException("The database is locked."));
        await app.SaveAsync("3", SameKey);

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(app, "1", "2", "3");
        await WaitForHealthAsync(app, "^Healthy");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task Another_instance_repeats_all_rows_that_were_not_deleted_in_order(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var write = new HeldWrite();
        var slow = await PublishTwoPartsAsync(shop, write);
        var other = await shop.StartAsync(
            FastPolling with { LeaseDuration = TimeSpan.FromMilliseconds(200) });
        await other.SaveAsync("3", SameKey);
        await shop.WaitForRowsAsync(0);

        write.Released.SetResult();
        await slow.ConnectAsync(other);
        await slow.SaveAsync("4", SameKey);

        await shop.WaitForRowsAsync(0);
        await AssertPublishedAsync(slow, "1", "2", "3", "4");
    }

    [Theory, On(Provider.Sqlite)]
    public async Task Only_the_connections_of_the_relay_have_a_busy_timeout(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var write = new HeldWrite();
        var app = await PublishTwoPartsAsync(shop, write);
        write.Released.SetResult();
        await app.DisposeAsync();

        // While they stay open, each context gets another connection from the pool.
        var contexts = Enumerable.Range(0, 10).Select(_ => shop.Open()).ToList();
        contexts.ForEach(db => db.Database.OpenConnection());
        var timeouts = contexts.ConvertAll(db => BusyTimeoutOf(db.Database.GetDbConnection()));
        contexts.ForEach(db => db.Dispose());

        Assert.InRange(write.BusyTimeout, 1, 1000);
        Assert.All(timeouts, timeout => Assert.Equal(0, timeout));
    }

    [Theory, On(Provider.Sqlite)]
    public async Task A_row_that_gets_the_id_of_a_cancelled_one_is_published(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await RemoveAutoIncrementAsync(shop);
        var (write, publisher) = (new HeldWrite(), new FreezingPublisher(publishesFirst: true));
        var app = await StartAsync(shop, write, publisher);
        await app.SaveAsync("timer", new() { Delay = TimeSpan.FromTicks(1), MessageId = "id" });
        await publisher.Frozen.Task;
        await using var db = app.Open();
        db.CancelDelayed("orders", "id");
        await db.SaveChangesAsync();
        publisher.Thawed.SetResult();
        await write.Reached.Task;

        // A relay that did not wait for its write would now delete both rows, and free their ids.
        await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        await app.SaveAsync("next");
        write.Released.SetResult();

        await shop.WaitForRowsAsync(0);
        await app.Node.PublishAsync("orders", "end");
        Assert.Equal(["timer", "next"], (await app.ReadAsync<string>(2)).Select(m => m.Value));
    }

    [Theory]
    [InlineData("wal", 0)]
    [InlineData("delete", 1)]
    public async Task A_database_without_a_write_ahead_log_causes_a_warning(
        string journalMode, int warnings)
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var db = shop.Open();
        var pragma = $"PRAGMA journal_mode={journalMode}";
        await db.Database.ExecuteSqlRawAsync(pragma);
        var app = shop.Add();
        await app.SaveAsync("1");

        await app.StartAsync();

        await AssertPublishedAsync(app, "1");
        Assert.Equal(warnings, app.Log.With("PRAGMA journal_mode=WAL").Length);
    }

    private static async Task RemoveAutoIncrementAsync(Shop shop)
    {
        await using var db = shop.Open();
        var script = db.Database.GenerateCreateScript();
        await db.Database.EnsureDeletedAsync();

        // EF Core creates an empty database in WAL mode, and a script alone does not.
        await db.GetService<IRelationalDatabaseCreator>().CreateAsync();
        await db.Database.ExecuteSqlRawAsync(
            script.Replace(" AUTOINCREMENT", "", StringComparison.Ordinal));
    }

    private static Task<ShopInstance> StartAsync(
        Shop shop, HeldWrite write, FreezingPublisher publisher) =>
        shop.StartAsync(FastPolling, services =>
        {
            publisher.AddTo(services);
            services.ConfigureDbContext<ShopContext>(options => options.AddInterceptors(write));
        });

    /// <summary>The second row is saved while the first is published, and is read after it.
    /// </summary>
    private static async Task<ShopInstance> PublishTwoPartsAsync(Shop shop, HeldWrite write)
    {
        var publisher = new FreezingPublisher(publishesFirst: true);
        var app = await StartAsync(shop, write, publisher);
        await app.SaveAsync("1", SameKey);
        await publisher.Frozen.Task;
        await app.SaveAsync("2", SameKey);
        publisher.Thawed.SetResult();
        await write.Reached.Task;
        await app.ReadAsync<string>(2);
        await shop.WaitForRowsAsync(2);
        return app;
    }

    private static long BusyTimeoutOf(DbConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA busy_timeout";
        return (long)command.ExecuteScalar()!;
    }

    /// <summary>Holds up the relay's first change of the order token, as a busy lock would.
    /// </summary>
    private sealed class HeldWrite : DbCommandInterceptor
    {
        public TaskCompletionSource Reached { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long BusyTimeout { get; private set; }

        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<int> result,
            CancellationToken cancellationToken = default)
        {
            if (command.CommandText.Contains("SET \"OrderToken\"", StringComparison.Ordinal)
                && !Reached.Task.IsCompleted)
            {
                BusyTimeout = BusyTimeoutOf(command.Connection!);
                Reached.SetResult();
                await Released.Task.WaitAsync(cancellationToken);
            }

            return result;
        }
    }
}
