using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>An attempt of a handler takes effect with all its changes and messages, or not at all.
/// </summary>
[Slow]
[Row("G54")]
public sealed class WholeAttemptTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly ConsumerGroupOptions Prompt = new()
    {
        JoinTimeout = TimeSpan.Zero,
        RetryDelay = TimeSpan.FromMilliseconds(1),
        MaxAttempts = 3,
    };

    internal delegate Task Script(ShopContext db, IGossipPublisher publisher, int run);

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task The_publisher_announces_only_the_charge_that_was_committed(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await HandleAsync(shop, gossip => gossip.UseInbox<ShopContext>(), ChargeAsync);

        await using var db = shop.Open();
        await AssertPublishedAsync(app, $"{Assert.Single(db.Letters).OrderId}");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Middleware_that_retries_saves_one_run_and_the_changes_of_outer_middleware(
        bool registersInboxFirst)
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await HandleAsync(
            shop,
            gossip => registersInboxFirst
                ? gossip.UseInbox<ShopContext>().UseMiddleware<Auditing>().UseMiddleware<Retrying>()
                : gossip.UseMiddleware<Auditing>().UseMiddleware<Retrying>()
                    .UseInbox<ShopContext>(),
            ChargeAsync);
        await app.Node.Groups.ResetAsync("sales", "billing", StartAt.Beginning);

        Assert.Empty(await ReadErrorsAsync(app));
        await using var db = shop.Open();
        Assert.Single(db.Invoices);
        await AssertPublishedAsync(app, "audited", $"{Assert.Single(db.Letters).OrderId}");
    }

    [Fact]
    public async Task Messages_keep_the_order_of_their_calls_through_saves_clears_and_savepoints()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await HandleAsync(shop, g => g.UseInbox<ShopContext>(), async (db, direct, _) =>
        {
            var receipt = await direct.PublishAsync("orders", "a");
            Assert.Equal(default, receipt.Position);
            db.ChangeTracker.Clear();
            await db.Database.CurrentTransaction!.CreateSavepointAsync("before");
            db.Publish("orders", "rolled back");
            await db.SaveChangesAsync();
            await db.Database.CurrentTransaction.RollbackToSavepointAsync("before");
            db.Publish("orders", "b");
            await db.SaveChangesAsync();
            await direct.PublishManyAsync("orders", ["c", "d"], new() { MessageId = "many" });
            await direct.PublishBatchAsync(
                "orders", [OutgoingMessage.Of("e") with { Subject = "own" }],
                new() { AcksTimeout = TimeSpan.FromSeconds(1) });
            await direct.PublishAsync("orders", "f", new() { Key = new("key") });
            await direct.PublishAsync("orders", "f", new() { Key = new("key") });
        });

        await AssertPublishedAsync(app, "a", "b", "c", "d", "e", "f");
        var messages = await app.ReadAsync<string>(5);
        Assert.Equal(("many#1", "own"), (messages[3].Headers["message-id"], messages[4].Subject));
    }

    [Fact]
    public async Task Parallel_publishes_and_those_of_a_save_join_the_transaction()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await HandleAsync(shop, g => g.UseInbox<ShopContext>(), async (db, direct, run) =>
        {
            await Parallel.ForAsync(
                0, 50, async (_, stop) => await direct.PublishAsync("orders", $"run {run}", stop));
            db.SavedChanges += (_, _) => _ = direct.PublishAsync("orders", $"saved {run}");
            db.Letters.Add(run == 1 ? throw new IOException() : new());
        });

        await AssertPublishedAsync(app, [.. Enumerable.Repeat("run 2", 50), "saved 2"]);
    }

    [Fact]
    public async Task A_block_that_a_responder_repeats_announces_only_its_last_run()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add(services: all => all.ConfigureDbContext<ShopContext>(db => db.UseSqlite(
            sql => sql.ExecutionStrategy(parts => new RepeatedBlockTests.RetryAtOnce(parts)))));
        app.Registrations.UseInbox<ShopContext>().WithResponder<Cashier, string, string>("desk");
        await app.StartAsync();

        await app.Node.RequestAsync<string, string>(
            "desk", "charge", new GossipRequestOptions { Timeout = TimeSpan.FromMinutes(5) });

        await using var db = shop.Open();
        await AssertPublishedAsync(app, "before", $"{Assert.Single(db.Letters).OrderId}");
    }

    [Fact]
    public async Task The_publisher_cannot_announce_a_key_that_is_not_generated_yet()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await HandleAsync(
            shop, gossip => gossip.UseInbox<ShopContext>().AddMessage<Billed>("billed"),
            (db, direct, _) =>
                direct.PublishAsync("orders", new Billed(db.Invoices.Add(new()).Entity.Id, 1)));

        Assert.Contains("'InvoiceId' has a zero", Assert.Single(await ReadErrorsAsync(app)));
    }

    [Fact]
    public async Task Memory_topics_and_latest_values_are_written_at_once()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        ShopInstance? app = null;
        await HandleAsync(shop, g => g.UseInbox<ShopContext>(), async (_, direct, _) =>
        {
            Assert.NotEqual(default, (await direct.PublishAsync("memory:news", "now")).Position);
            var values = await app!.Node.OpenLatestAsync<string>("prices");
            await values.PutAsync("tea", "2");
            Assert.Equal("2", (await values.GetAsync("tea"))?.Value);
        }, added => app = added);

        Assert.Empty(await ReadErrorsAsync(app!));
    }

    [Theory, InlineData(false, "a change to Letter"), InlineData(true, "a message")]
    public async Task Changes_that_nobody_saved_make_a_dead_letter_until_the_inbox_is_added(
        bool savesFirst, string expected)
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        Script forgetful = async (db, _, _) =>
        {
            db.Letters.Add(new());
            if (savesFirst)
            {
                await db.SaveChangesAsync();
                db.Publish("orders", "late");
            }
        };
        var app = await HandleAsync(shop, gossip => gossip, forgetful);

        var letter = Assert.Single(
            await app.Node.Groups.ReadDeadLettersAsync("sales", "billing").ToListAsync());
        Assert.Contains($"nothing has saved {expected} in ShopContext", letter.Error);
        Assert.Contains("UseInbox<ShopContext>()", letter.Error);
        Assert.Equal(1, letter.Attempts);
        var fixedApp = await HandleAsync(shop, gossip => gossip.UseInbox<ShopContext>(), forgetful);
        Assert.Empty(await ReadErrorsAsync(fixedApp));
        await using var db = shop.Open();
        Assert.Equal(savesFirst ? 2 : 1, db.Letters.Count());
    }

    [Fact]
    public async Task A_change_to_a_loaded_entity_counts_but_a_failed_save_does_not()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using (var db = shop.Open())
        {
            db.Orders.Add(new() { Number = 1 });
            await db.SaveChangesAsync();
        }

        var duplicate = await HandleAsync(shop, gossip => gossip, async (db, _, _) =>
        {
            db.Orders.Add(new() { Number = 1 });
            await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
        });
        var changed = await HandleAsync(
            shop, gossip => gossip, async (db, _, _) => (await db.Orders.SingleAsync()).Number++);

        Assert.Empty(await ReadErrorsAsync(duplicate));
        Assert.Contains("a change to Order", Assert.Single(await ReadErrorsAsync(changed)));
    }

    [Fact]
    public async Task A_failure_that_middleware_catches_is_still_acknowledged()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await HandleAsync(shop, g => g.UseMiddleware<Forgiving>(), (db, _, _) =>
        {
            db.Letters.Add(new());
            throw new IOException();
        });

        Assert.Empty(await ReadErrorsAsync(app));
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_key_that_the_database_has_yet_to_generate_is_refused(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = shop.Add();
        app.Registrations.AddMessage<Billed>("billed").AddMessage<Invoice>("invoice")
            .AddMessage<Listed>("listed");
        await app.StartAsync();
        await using var db = app.Open();
        db.Publish("other", new Billed(0, 0));
        await db.SaveChangesAsync();
        db.Publish("orders", new Billed(0, 1));
        db.Invoices.Add(new());
        await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());
        db.ChangeTracker.Clear();
        var invoice = db.Invoices.Add(new()).Entity;

        var refusal = Assert.Throws<InvalidOperationException>(
            () => db.Publish("orders", new Billed(invoice.Id, 1)));
        Assert.Throws<InvalidOperationException>(() => db.Publish("orders", invoice));
        Assert.Throws<InvalidOperationException>(() => db.Publish("orders", new Listed([invoice])));
        Assert.Throws<InvalidOperationException>(
            () => db.Publish("orders", "billed", new() { MessageId = $"billed/{invoice.Id}" }));
        Assert.Throws<InvalidOperationException>(
            () => db.Publish("orders", "pay", new() { DelayKey = $"{invoice.Id}:unpaid" }));
        db.Publish("other", new Billed(7, LetterId: 0), new() { MessageId = "line/7/0" });

        Assert.Contains("'InvoiceId' has a zero", refusal.Message);
        await using (var transaction = await db.Database.BeginTransactionAsync())
        {
            await db.SaveChangesAsync();
            db.Publish("orders", new Billed(invoice.Id, 1));
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
        }

        Assert.Equal(1, (await app.ReadAsync<Billed>(1))[0].Value.InvoiceId);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Messages_are_not_saved_to_a_database_that_the_relay_does_not_read(bool isOpen)
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var tenant = await CreateShopAsync(Provider.Sqlite);
        var app = await shop.StartAsync();
        await using var db = app.Open();
        db.Database.SetConnectionString(tenant.Connection);
        db.Letters.Add(new());
        await db.SaveChangesAsync();
        db.ChangeTracker.Clear();
        await (isOpen ? db.Database.OpenConnectionAsync() : Task.CompletedTask);

        db.Letters.Add(new());
        db.Publish("orders", "lost");
        var refusal =
            await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync());

        Assert.Contains("would never be published", refusal.Message);
        await using (var other = tenant.Open())
        {
            Assert.Equal((1, 0), (other.Letters.Count(), other.Outbox.Count()));
        }

        await db.Database.CloseConnectionAsync();
        db.Database.SetConnectionString(shop.Connection);
        await db.SaveChangesAsync();
        await AssertPublishedAsync(app, "lost");
    }

    [Fact]
    public async Task A_constructor_that_needs_what_middleware_sets_does_not_stop_the_host()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = shop.Add(services: all => all.AddScoped<Tenant>().AddScoped<TenantLedger>());
        app.Registrations.UseMiddleware<Choosing>()
            .WithConsumerGroup<TenantHandler, string>("sales", "billing", Prompt);
        var incomplete = shop.Add(services: all => all.AddScoped<TenantLedger>());
        incomplete.Registrations.WithConsumerGroup<TenantHandler, string>("sales", "billing");

        await app.StartAsync();
        await app.Node.PublishAsync("sales", "sold");

        await AssertPublishedAsync(app, "north");
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(incomplete.StartAsync);
        Assert.Contains(nameof(Tenant), failure.Message);
    }

    /// <summary>The first run fails after it has saved a charge and announced it.</summary>
    private static async Task ChargeAsync(ShopContext db, IGossipPublisher publisher, int run)
    {
        var charge = db.Letters.Add(new() { OrderId = Guid.CreateVersion7() }).Entity;
        await publisher.PublishAsync("orders", $"{charge.OrderId}");
        await db.SaveChangesAsync();
        if (run == 1)
        {
            throw new IOException();
        }
    }

    /// <summary>Starts an instance of its own, and lets a script handle one message.</summary>
    private static async Task<ShopInstance> HandleAsync(
        Shop shop, Func<GossipBuilder, GossipBuilder> register, Script script,
        Action<ShopInstance>? onAdded = null)
    {
        var runs = 0;
        var app = shop.Add(services: all => all.AddSingleton<Script>(
            (db, publisher, _) => script(db, publisher, ++runs)));
        onAdded?.Invoke(app);
        register(app.Registrations).WithConsumerGroup<Scripted, string>("sales", "billing", Prompt);
        await app.StartAsync();
        await app.Node.PublishAsync("sales", "sold");
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");
        return app;
    }

    private static async Task<List<string>> ReadErrorsAsync(ShopInstance app)
    {
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");
        return await app.Node.Groups.ReadDeadLettersAsync("sales", "billing")
            .Select(letter => letter.Error).ToListAsync();
    }

    internal sealed record Billed(long InvoiceId, long LetterId);

    internal sealed record Listed(List<Invoice> Invoices);

    internal sealed class Cashier(ShopContext db, IGossipPublisher publisher)
        : IGossipResponder<string, string>
    {
        public async Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken)
        {
            var runs = 0;
            await publisher.PublishAsync("orders", "before", cancellationToken);
            await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
            {
                await using var transaction = await db.Database.BeginTransactionAsync();
                await ChargeAsync(db, publisher, ++runs);
                await transaction.CommitAsync();
            });
            return "done";
        }
    }

    internal sealed class Scripted(ShopContext db, IGossipPublisher publisher, Script script)
        : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            script(db, publisher, 0);
    }

    internal sealed class Auditing(ShopContext db) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            db.Invoices.Add(new());
            db.Publish("orders", "audited");
            return next(context);
        }
    }

    internal sealed class Retrying : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            try
            {
                await next(context);
            }
            catch (IOException)
            {
                await next(context);
            }
        }
    }

    internal sealed class Forgiving : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next) =>
            Assert.ThrowsAsync<IOException>(() => next(context));
    }

    internal sealed class Tenant
    {
        public string? Name { get; set; }
    }

    internal sealed class TenantLedger(Tenant tenant)
    {
        public string Name { get; } =
            tenant.Name ?? throw new InvalidOperationException("No tenant is set.");
    }

    internal sealed class Choosing(Tenant tenant) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            tenant.Name = "north";
            return next(context);
        }
    }

    internal sealed class TenantHandler(TenantLedger ledger, IGossipPublisher publisher)
        : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            publisher.PublishAsync("orders", ledger.Name, cancellationToken);
    }
}
