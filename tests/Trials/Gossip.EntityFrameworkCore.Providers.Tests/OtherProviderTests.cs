using System.Reflection;
using Gossip.Actors;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Microsoft.EntityFrameworkCore;
using Xunit.Sdk;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>
/// Checks both providers for MySQL on MariaDB, and SQL Server if the variable SQLSERVER_CONNECTION
/// names one. These databases ignore case.
/// </summary>
[Slow]
[Row("G28")]
public sealed class OtherProviderTests(MariaDbServer server) : IClassFixture<MariaDbServer>
{
    private const string Microting = "Microting";
    private const string Oracle = "Oracle";

    private static readonly string? SqlServer =
        Environment.GetEnvironmentVariable("SQLSERVER_CONNECTION");

    [Theory, OnEach]
    public async Task Topics_that_differ_in_case_get_their_own_rows_whole_and_in_order(
        string provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add(DatabaseTests.NoPolling);
        string[] many = [.. Enumerable.Range(0, 2500).Select(i => $"größe {i}")];
        var large = new string('x', 200_000);
        await using var db = shop.Add().Open();
        Array.ForEach(many, text => db.Publish("ORDERS", text, DatabaseTests.SameKey));
        db.Publish("orders", large, DatabaseTests.SameKey);
        await db.SaveChangesAsync();

        await app.StartAsync();

        await shop.WaitForRowsAsync(0);
        await DatabaseTests.AssertPublishedAsync(app, large);
        Assert.Equal(many, (await app.ReadAsync<string>(2500, "ORDERS")).Select(m => m.Value));
        Assert.Empty(app.Log.With("outbox"));
    }

    [Theory, OnEach]
    public async Task Timers_latest_values_and_the_inbox_work(string provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await shop.StartAsync(DatabaseTests.FastPolling);
        var message = new Message<string>("") { Id = "1" };
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1) };
        await using var db = app.Open();

        Assert.True(await db.HandleOnceAsync("billing", message, () =>
        {
            db.Publish("orders", "replaced", later with { DelayKey = "a" });
            db.Publish("orders", "another key", later with { DelayKey = "A" });
            db.Publish("orders", "due", new() { DelayKey = "a" });
            db.PutLatest("prices", "apple", "1.20");
        }));

        Assert.False(await db.HandleOnceAsync("billing", message, () => { }));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => db.HandleOnceAsync("Billing", message, () => { }));
        await shop.WaitForRowsAsync(1);
        Assert.Equal("A", (await db.Outbox.SingleAsync()).MessageId);
        await DatabaseTests.AssertPublishedAsync(app, "due");
        var prices = await app.Node.OpenLatestAsync<string>("prices");
        Assert.Equal("1.20", (await prices.GetAsync("apple"))?.Value);
        await DatabaseTests.WaitForHealthAsync(app, "^Healthy");
        Assert.Equal(1, await db.DeleteRecordsUpToAsync(long.MaxValue, default));
    }

    [Theory, OnEach]
    [Row("G59")]
    public async Task The_inbox_records_a_large_batch_without_its_repeats(string provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var db = (await shop.StartAsync()).Open();
        string[][] keys = [.. Enumerable.Range(0, 2500).Select(number => new[] { $"{number}" })];
        List<int> fresh = [];

        await new InboxTransaction(db, "billing", keys[..300])
            .RunAsync(_ => Task.CompletedTask, default);
        await new InboxTransaction(db, "billing", keys)
            .RunAsync(indexes => Task.FromResult(fresh = indexes), default);

        Assert.Equal(Enumerable.Range(300, 2200), fresh);
        Assert.Equal(2500, await db.Set<InboxRecord>().CountAsync());
    }

    [Theory, OnEach(HasSqlServer = false)]
    public async Task A_table_without_transactions_is_refused(string provider)
    {
        await using var shop = await CreateShopAsync(provider);
        await using var db = shop.Open();
        await db.Database.ExecuteSqlRawAsync("ALTER TABLE GossipOutbox ENGINE = Aria");

        var app = await shop.StartAsync();

        await DatabaseTests.WaitForHealthAsync(app, "^Degraded.*keeps rows after a rollback");
        Assert.Empty(db.Outbox);
    }

    [Theory, OnEach(HasSqlServer = false)]
    [Row("G53")]
    public async Task A_copy_from_another_environment_is_refused_until_cleared(string provider)
    {
        await using var original = await CreateShopAsync(provider);
        await using var copy = await CreateShopAsync(provider);
        await In("Production", original).LeaveWorkAsync();
        await using var from = original.Open();
        await using var to = copy.Open();
        to.AddRange(await from.Rows<OutboxTopic>().ToListAsync());
        to.AddRange(await from.Rows<OutboxMessage>().ToListAsync());
        await to.SaveChangesAsync();
        var staging = In("Staging", copy);

        Assert.Equal(["new"], await staging.WorkAsync(await staging.FindRemedyAsync("Clear")));

        Assert.NotNull(await Providers.IdentifyAsync(to));
        Assert.Equal(["new", "row"], await In("Canary", original).WorkAsync());

        static Deployment In(string environment, Shop shop) =>
            new(environment, shop.Provider!) { Folder = shop.PathOf("nodes") };
    }

    private async Task<Shop> CreateShopAsync(string provider)
    {
        var connection = provider is Microting or Oracle
            ? await server.CreateDatabaseAsync()
            : $"{SqlServer};Database=test{Guid.CreateVersion7():N}";
        var shop = new Shop(null)
        {
            Provider = options => _ = provider switch
            {
                Microting => options.UseMySql(connection, ServerVersion.Parse("10.11.0-mariadb")),
                Oracle => options.UseMySQL(connection),
                _ => options.UseSqlServer(connection),
            },
        };
        await using var db = shop.Open();
        await db.Database.EnsureCreatedAsync();
        return shop;
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class OnEachAttribute : DataAttribute
    {
        public bool HasSqlServer { get; set; } = true;

        public override string? Skip => Providers.Any()
            ? null
            : "There is no MariaDB server: apt-get install mariadb-server-core";

        private IEnumerable<string> Providers =>
        [
            .. MariaDbServer.IsInstalled ? [Microting, Oracle] : Array.Empty<string>(),
            .. HasSqlServer && SqlServer is not null ? ["SqlServer"] : Array.Empty<string>(),
        ];

        public override IEnumerable<object[]> GetData(MethodInfo testMethod) =>
            Providers.Select(provider => new object[] { provider });
    }
}
