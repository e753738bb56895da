using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Samples.EntityFrameworkCore;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Library;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

[Row("G28")]
[Slow]
public sealed class SetupTests
{
    [Fact]
    [Quick]
    public async Task The_code_of_the_guide_writes_a_receipt_and_cancels_a_delayed_message()
    {
        await using var shop = await Shop.CreateAsync(null);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["Gossip:DataDirectory"] = "none";
        builder.Configuration["Gossip:Listen"] = "127.0.0.1:0";
        OutboxSample.Register(builder, $"Data Source={shop.PathOf("sales.db")};Pooling=false");
        using var host = builder.Build();
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<SalesContext>();
        await db.Database.EnsureCreatedAsync();
        await host.StartAsync();

        await OutboxSample.RecordAsync(db);
        Assert.Equal("Here is your receipt, Ada.", await ReadFirstAsync(host, "sales/mail"));
        var sale = await db.Sales.SingleAsync();
        Assert.Equal(sale.Id, (await db.Receipts.SingleAsync()).SaleId);

        var delayed = db.Set<OutboxMessage>().Where(row => row.NotBefore > 0);
        OutboxSample.Remind(db, sale);
        await db.SaveChangesAsync();
        await Cluster.UntilAsync(() => delayed.AnyAsync(), () => "No row waits.");
        await OutboxSample.CancelAsync(db, sale);
        await Cluster.UntilAsync(async () => !await delayed.AnyAsync(), () => "A row waits.");
        await OutboxSample.WriteValuesAsync(db, sale);
        Assert.Matches("Ada", await ReadFirstAsync(host, "last-sales"));
        await host.StopAsync();
    }

    [Fact]
    public async Task The_model_is_built_while_the_node_is_still_starting()
    {
        await using var shop = await Shop.CreateAsync(null);
        var configured =
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossip(
            new GossipOptions { SharedDatabase = $"Host={shop.PathOf("no-server")}" });
        builder.Services.AddGossipOutbox<ShopContext>().AddDbContext<ShopContext>(db =>
        {
            db.UseSqlite(shop.Connection);
            configured.TrySetResult();
        });
        using var host = builder.Build();
        using var abort = new CancellationTokenSource();

        var start = host.StartAsync(abort.Token);
        await configured.Task.WaitAsync(TimeSpan.FromMinutes(2));

        await abort.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => start);
    }

    [Fact]
    public async Task A_service_that_starts_after_the_node_can_configure_the_context()
    {
        await using var shop = await Shop.CreateAsync(null);
        var secrets = new SecretLoader(shop.Connection);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true });
        builder.Services.AddHostedService(_ => secrets).AddGossipOutbox<ShopContext>()
            .AddDbContextPool<ShopContext>(db => db.UseSqlite(secrets.Connection));
        using var host = builder.Build();
        await host.StartAsync();

        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
        Assert.Equal(shop.Connection, db.Database.GetConnectionString());
        await host.StopAsync();
    }

    [Fact]
    public async Task Two_contexts_have_their_own_outboxes_under_Akka_Hosting()
    {
        await using var shop = await Shop.CreateAsync(null);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossipOutbox<ShopContext>().AddGossipOutbox<AuditContext>()
            .AddDbContextPool<ShopContext>(db => db.UseSqlite(shop.Connection))
            .AddDbContextFactory<AuditContext>(db => db.UseSqlite(shop.Connection))
            .AddGossipNode()
            .AddAkka("app", akka => akka.WithGossip(
                new GossipOptions { Listen = "127.0.0.1:0", AllowInMemory = true }));
        using var host = builder.Build();
        await using var scope = host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<ShopContext>();
        var audit = scope.ServiceProvider.GetRequiredService<AuditContext>();
        await audit.Database.ExecuteSqlRawAsync(audit.Database.GenerateCreateScript());
        await host.StartAsync();

        orders.Publish("orders", "one");
        audit.Publish("audit", "two");
        await orders.SaveChangesAsync();
        await audit.SaveChangesAsync();

        Assert.Equal("one", await ReadFirstAsync(host, "orders"));
        Assert.Equal("two", await ReadFirstAsync(host, "audit"));
        await host.StopAsync();
    }

    [Fact]
    public async Task What_could_never_be_published_is_refused_before_it_is_saved()
    {
        await using var shop = await Shop.CreateAsync(null);
        await using var db = shop.Add().Open();

        Assert.Equal("payload-too-large", CodeOf(() => db.Publish("orders", new byte[1_000_000])));
        Assert.Equal("message-type-unknown", CodeOf(() => db.Publish("orders", new Letter())));
        Assert.Equal("ttl-invalid", CodeOf(() => db.Publish(
            "orders", "", new() { TimeToLive = TimeSpan.Zero, Delay = TimeSpan.FromDays(1) })));
        Assert.Throws<ArgumentException>(() => db.Publish("no topic", ""));
        Assert.Throws<ArgumentException>(() => db.Publish("orders", "", new() { Key = new("k") }));
        Assert.Throws<ArgumentException>(
            () => db.Publish("orders", "", new() { AcksTimeout = TimeSpan.FromSeconds(1) }));
        Assert.False(db.ChangeTracker.HasChanges());

        static string CodeOf(Action publish) => Assert.Throws<GossipException>(publish).Code;
    }

    [Fact]
    public async Task Mistakes_in_the_setup_say_what_to_do()
    {
        await using var shop = await Shop.CreateAsync(null);
        await using var unregistered = shop.Open();
        await using var empty = new DbContext(new DbContextOptionsBuilder().UseSqlite().Options);
        await using var changed = shop.Add().Open();
        changed.Add(new Letter());
        var message = new Message<string>("") { Id = "1" };
        var services = new ServiceCollection().AddGossipOutbox<ShopContext>();

        AssertSays("AddGossipOutbox<ShopContext>", () => unregistered.Publish("orders", ""));
        AssertSays("AddGossipTables", () => empty.Publish("orders", ""));
        AssertSays("unsaved changes", () => changed.HandleOnceAsync("mail", message, () => { }));
        AssertSays("twice", () => services.AddGossipOutbox<ShopContext>());
        Assert.Throws<ArgumentOutOfRangeException>(
            "PollInterval",
            () => services.AddGossipOutbox<AuditContext>(new() { PollInterval = TimeSpan.Zero }));

        static void AssertSays(string text, Action mistake) =>
            Assert.Matches(text, Assert.Throws<InvalidOperationException>(mistake).Message);
    }

    [Fact]
    public async Task Ids_that_the_database_does_not_assign_are_refused()
    {
        await using var shop = await Shop.CreateAsync(null);
        await using var db = shop.Add().Open();

        // HiLo also assigns the id while the row is added.
        db.ChangeTracker.Tracked += (_, added) => added.Entry.Property("Id").CurrentValue = 7L;

        var refusal = Assert.Throws<InvalidOperationException>(() => db.Publish("orders", ""));
        Assert.Matches("identity column", refusal.Message);
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(true, false, 0)]
    [InlineData(false, false, 0)]
    public async Task Only_an_ephemeral_disk_causes_a_warning(
        bool onDisk, bool isEphemeral, int warnings)
    {
        await using var shop = await Shop.CreateAsync(null);
        var app = await shop.Add(onDisk: onDisk, settings: new() { EphemeralDisk = isEphemeral })
            .StartAsync();
        await app.SaveAsync("text");
        await shop.WaitForRowsAsync(0);
        Assert.Equal(warnings, app.Log.With("the only copy of its message").Length);
    }

    /// <summary>Applications have migrations for these tables, so they must not change.</summary>
    [Fact]
    public void The_tables_are_the_approved_ones_and_need_no_node()
    {
        using var services = new ServiceCollection().AddGossipOutbox<AuditContext>()
            .AddDbContext<AuditContext>(db => db.UseNpgsql()).BuildServiceProvider();
        var db = services.GetRequiredService<AuditContext>();
        AssertApproved("tables.sql", $"{db.Database.GenerateCreateScript().Trim()}\n");
    }

    [Fact]
    public void The_public_surface_is_the_approved_one() => AssertApproved(
        "Gossip.EntityFrameworkCore.api.txt", PublicSurface.Of(typeof(OutboxMessage).Assembly));

    /// <summary>If a change is intended, GOSSIP_APPROVE=1 rewrites the approved file.</summary>
    private static void AssertApproved(string name, string text)
    {
        var file = $"tests/Gossip.EntityFrameworkCore.Tests/{name}";
        var approved = ApprovedFile.ReadOrApprove(file, text);
        Assert.Equal(approved, text, ignoreLineEndingDifferences: true);
    }

    private static async Task<string> ReadFirstAsync(IHost host, string topic)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var subscriber = host.Services.GetRequiredService<IGossipSubscriber>();
        await using var messages =
            subscriber.SubscribeAsync<string>(topic).GetAsyncEnumerator(deadline.Token);
        await messages.MoveNextAsync();
        return messages.Current.Value;
    }

    private sealed class AuditContext(DbContextOptions<AuditContext> options) : DbContext(options)
    {
        protected override void ConfigureConventions(
            ModelConfigurationBuilder configurationBuilder) =>
            configurationBuilder.Properties<string>().HaveMaxLength(10);

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.HasDefaultSchema("audit").AddGossipTables("Audit");
    }

    private sealed class SecretLoader(string connection) : IHostedService
    {
        public string? Connection { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Connection = connection;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
