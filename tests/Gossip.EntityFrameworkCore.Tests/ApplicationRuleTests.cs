using System.Linq.Expressions;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Checks that an application's own use of EF Core does not disturb the outbox.</summary>
[Slow]
[Row("G28")]
public sealed class ApplicationRuleTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly Message<string> Placed = new("placed") { Id = "1" };

    [Theory, On(Provider.Postgres)]
    public async Task A_handler_that_catches_a_database_error_does_not_succeed(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var db = shop.Add().Open();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => db.HandleOnceAsync("billing", Placed, async () =>
            {
                db.Add(new Invoice());
                await db.SaveChangesAsync();
                await Record.ExceptionAsync(() => db.Database.ExecuteSqlRawAsync("SELECT 1 / 0"));
            }));

        Assert.Matches("savepoint", failure.Message);
        Assert.True(await db.HandleOnceAsync("billing", Placed, () => db.Add(new Invoice())));
        Assert.Equal(1, await db.Invoices.CountAsync());
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Nothing_is_saved_after_a_rollback_inside_the_handler(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var db = shop.Add().Open();

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => db.HandleOnceAsync("billing", Placed, async () =>
            {
                await db.Database.RollbackTransactionAsync();
                db.Add(new Invoice());
            }));

        Assert.Empty(db.Invoices);
    }

    [Fact]
    public async Task Tenant_filters_and_save_hooks_do_not_reach_the_relay_or_the_inbox()
    {
        var hook = new TenantHook();
        await using var shop = await CreateAsync<TenantModel>(o => o.AddInterceptors(hook));
        var app = await shop.StartAsync(FastPolling);
        await using var db = app.Open();

        hook.Request.Value = "acme";
        Assert.True(await db.HandleOnceAsync("billing", Placed, () => db.Publish("orders", "a")));
        Assert.False(await db.HandleOnceAsync("billing", Placed, () => db.Publish("orders", "b")));

        await AssertPublishedAsync(app, "a");
        await Cluster.UntilAsync(
            async () => !await db.Outbox.IgnoreQueryFilters().AnyAsync(), () => "A row is left.");
        Assert.Equal([nameof(OutboxMessage)], hook.Seen);
    }

    [Theory, On(Provider.Postgres)]
    public async Task Required_times_work_with_and_without_a_time_zone(Provider provider)
    {
        await using var database = await CreateShopAsync(provider);
        await using var shop = new Shop(null)
        {
            Provider = options => UseModel<RequiredTimes>(options.UseNpgsql(database.Connection)),
        };
        var app = shop.Add(FastPolling);
        await using var db = app.Open();
        await db.GetService<IRelationalDatabaseCreator>().CreateTablesAsync();
        await app.StartAsync();

        Assert.True(await db.HandleOnceAsync("billing", Placed, () => db.Publish("orders", "a")));
        Assert.False(await db.HandleOnceAsync("billing", Placed, () => db.Publish("orders", "b")));

        await AssertPublishedAsync(app, "a");
        await WaitForHealthAsync(app, "^Healthy");
    }

    [Fact]
    public async Task Change_tracking_proxies_work()
    {
        await using var shop =
            await CreateAsync<GossipOnlyModel>(options => options.UseChangeTrackingProxies());
        var app = await shop.StartAsync();
        await using var db = app.Open();

        await db.HandleOnceAsync("billing", Placed, () => db.Publish("orders", "proxied"));

        await AssertPublishedAsync(app, "proxied");
    }

    [Fact]
    public async Task Keys_that_are_never_generated_are_refused()
    {
        await using var shop = await CreateAsync<NoGeneratedKeys>();
        var app = await shop.StartAsync();
        await using var db = app.Open();

        var refusal = Assert.Throws<InvalidOperationException>(() => db.Publish("orders", ""));

        Assert.Matches("identity column", refusal.Message);
    }

    [Fact]
    public async Task A_column_that_damages_bodies_is_refused()
    {
        await using var shop = await CreateAsync<TruncatedBodies>();
        var app = await shop.StartAsync();

        await WaitForHealthAsync(app, "^Degraded.*does not get back the body");

        await Assert.ThrowsAsync<InvalidOperationException>(() => app.SaveAsync("text"));
    }

    [Fact]
    public async Task A_column_that_spells_the_headers_differently_works()
    {
        await using var shop = await CreateAsync<RespelledHeaders>();
        var app = await shop.StartAsync();

        await app.SaveAsync("text");

        await AssertPublishedAsync(app, "text");
    }

    [Fact]
    public async Task A_context_can_publish_again_after_a_rollback()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add();
        await using var db = app.Open();
        await db.Database.BeginTransactionAsync();
        db.Publish("orders", "rolled back");
        await db.SaveChangesAsync();
        await db.Database.RollbackTransactionAsync();

        db.Publish("orders", "kept");
        await db.SaveChangesAsync();

        await AssertPublishedAsync(await app.StartAsync(), "kept");
    }

    [Fact]
    public async Task A_block_that_a_strategy_repeats_publishes_each_message_once()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add();
        await using var db = app.Open();
        var attempts = 0;

        await new RetryAtOnce(db).ExecuteAsync(async () =>
        {
            if (++attempts == 1)
            {
                db.Publish("orders", "only in the first attempt");
            }

            db.Publish("orders", "twice");
            db.Publish("orders", "twice");
            await (attempts < 3 ? throw new IOException() : db.SaveChangesAsync());
        });

        await app.StartAsync();
        await AssertPublishedAsync(app, "only in the first attempt", "twice", "twice");
    }

    [Fact]
    public async Task A_shared_connection_is_refused()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var shop = new Shop(null) { Provider = o => o.UseSqlite(connection) };
        var app = shop.Add(FastPolling);
        await using var db = app.Open();
        await db.Database.EnsureCreatedAsync();
        await db.Database.BeginTransactionAsync();
        db.Publish("orders", "not committed");
        await db.SaveChangesAsync();

        await app.StartAsync();

        await WaitForHealthAsync(app, "^Degraded.*share one connection.*Cache=Shared");
        Assert.Equal(0, (await app.Node.TopicsAsync()).Sum(topic => topic.Delivered));
    }

    [Fact]
    public async Task The_database_in_memory_that_the_refusal_suggests_works()
    {
        var text = $"Data Source={Guid.CreateVersion7():N};Mode=Memory;Cache=Shared";
        await using var keeper = new SqliteConnection(text);
        await keeper.OpenAsync();
        await using var shop = new Shop(null) { Provider = o => o.UseSqlite(text) };
        await using var db = shop.Open();
        await db.Database.EnsureCreatedAsync();
        var app = await shop.StartAsync();

        await app.SaveAsync("text");

        await AssertPublishedAsync(app, "text");
    }

    private static async Task<Shop> CreateAsync<TModel>(
        Action<DbContextOptionsBuilder>? configure = null)
        where TModel : IModelCustomizer
    {
        Shop shop = null!;
        shop = new(null)
        {
            Provider = options =>
            {
                options.UseSqlite($"Data Source={shop.PathOf("shop.db")};Default Timeout=120");
                UseModel<TModel>(options);
                configure?.Invoke(options);
            },
        };
        await using var db = shop.Open();
        await db.Database.EnsureCreatedAsync();
        return shop;
    }

    /// <summary>
    /// Each model needs service providers of its own. They are not cached, because EF Core throws
    /// in whichever test adds the 21st of the process.
    /// </summary>
    private static void UseModel<TModel>(DbContextOptionsBuilder options)
        where TModel : IModelCustomizer =>
        options.ReplaceService<IModelCustomizer, TModel>().EnableServiceProviderCaching(false);

    private class GossipOnlyModel : IModelCustomizer
    {
        public void Customize(ModelBuilder modelBuilder, DbContext context)
        {
            modelBuilder.Ignore<Order>().Ignore<Invoice>().Ignore<Letter>().AddGossipTables();
            foreach (var table in modelBuilder.Model.GetEntityTypes())
            {
                Apply(table);
            }
        }

        protected virtual void Apply(IMutableEntityType table)
        {
        }
    }

    private sealed class TenantModel : GossipOnlyModel
    {
        protected override void Apply(IMutableEntityType table)
        {
            table.AddProperty("Tenant", typeof(string)).IsNullable = false;
            var row = Expression.Parameter(table.ClrType);
            var tenant = Expression.Call(
                typeof(EF), nameof(EF.Property), [typeof(string)], row,
                Expression.Constant("Tenant"));
            table.SetQueryFilter(
                Expression.Lambda(Expression.Equal(tenant, Expression.Constant("other")), row));
        }
    }

    private sealed class RequiredTimes : GossipOnlyModel
    {
        private static readonly string?[] Types =
        [
            "timestamp without time zone", "timestamp(3) without time zone", "TIMESTAMP",
            "timestamp(0)", "timestamp(3) with time zone", "timestamptz", "date", null,
        ];

        protected override void Apply(IMutableEntityType table)
        {
            // The default schema already has the tables without these columns.
            table.SetSchema("audited");
            foreach (var (index, type) in Types.Index())
            {
                table.AddProperty($"Time{index}", typeof(DateTime)).SetColumnType(type);
            }
        }
    }

    private sealed class NoGeneratedKeys : GossipOnlyModel
    {
        protected override void Apply(IMutableEntityType table) =>
            table.FindPrimaryKey()!.Properties[0].ValueGenerated = ValueGenerated.Never;
    }

    private sealed class TruncatedBodies : GossipOnlyModel
    {
        protected override void Apply(IMutableEntityType table) =>
            table.FindProperty(nameof(OutboxMessage.Data))?.SetValueConverter(
                new ValueConverter<byte[], byte[]>(all => all.Take(100).ToArray(), some => some));
    }

    /// <summary>Adds white space, as the type jsonb of PostgreSQL does.</summary>
    private sealed class RespelledHeaders : GossipOnlyModel
    {
        protected override void Apply(IMutableEntityType table) =>
            table.FindProperty(nameof(OutboxMessage.Headers))?.SetValueConverter(
                new ValueConverter<string, string>(text => text + " ", text => text));
    }

    private sealed class TenantHook : SaveChangesInterceptor
    {
        public AsyncLocal<string> Request { get; } = new();

        public List<string> Seen { get; } = [];

        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result,
            CancellationToken cancellationToken = default)
        {
            var tenant = Request.Value ?? throw new UnauthorizedAccessException();
            foreach (var entry in eventData.Context!.ChangeTracker.Entries())
            {
                entry.Property("Tenant").CurrentValue = tenant;
                Seen.Add(entry.Metadata.ClrType.Name);
            }

            return new(result);
        }
    }

    private sealed class RetryAtOnce(DbContext db) : ExecutionStrategy(db, 5, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => true;
    }
}
