using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G51")]
public sealed class InboxMiddlewareTests(PostgresServer server) : DatabaseTests(server)
{
    private static readonly ConsumerGroupOptions Prompt = new()
    {
        JoinTimeout = TimeSpan.Zero,
        RetryDelay = TimeSpan.FromMilliseconds(1),
        MaxAttempts = 2,
    };

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_plain_handler_takes_effect_once_in_each_group(Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await StartAsync(shop, provider, gossip => gossip
            .UseInbox<ShopContext>()
            .WithConsumerGroup<Biller, string>("sales", "billing", Prompt)
            .WithConsumerGroup<Biller, string>("sales", "audit", Prompt));

        await app.Node.PublishAsync("sales", "sold");
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");
        await app.Node.Groups.ResetAsync("sales", "billing", StartAt.Beginning);
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");
        await app.Node.Groups.WaitUntilIdleAsync("sales", "audit");

        await using var db = shop.Open();
        Assert.Equal((2, 2), (await db.Invoices.CountAsync(), await db.Letters.CountAsync()));
        var consumers = await db.Set<InboxRecord>().Select(row => row.Consumer).ToListAsync();
        Assert.Equal(["audit", "billing"], consumers.Order());
        await AssertPublishedAsync(app, "billed", "billed");
    }

    [Fact, Row("G54")]
    public async Task Several_modules_can_each_ask_for_the_inbox_of_one_context()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await StartAsync(shop, Provider.Sqlite, gossip => gossip
            .UseInbox<ShopContext>()
            .UseInbox<ShopContext>()
            .UseInbox<ShopContext, Biller>()
            .WithConsumerGroup<Biller, string>("sales", "billing", Prompt));

        await app.Node.PublishAsync("sales", "sold");
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");

        await using var db = shop.Open();
        Assert.Equal(1, await db.Invoices.CountAsync());
        await AssertPublishedAsync(app, "billed");
    }

    [Fact]
    public async Task The_changes_of_a_responder_are_saved_without_a_record()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await StartAsync(shop, Provider.Sqlite, gossip => gossip
            .UseInbox<ShopContext, Desk>()
            .WithResponder<Desk, string, string>("desk"));
        var patient = new GossipRequestOptions { Timeout = TimeSpan.FromMinutes(5) };

        await Assert.ThrowsAsync<ResponderException>(
            () => app.Node.RequestAsync<string, string>("desk", "refused", patient));
        Assert.Equal("done", await app.Node.RequestAsync<string, string>("desk", "ok", patient));

        await using var db = shop.Open();
        Assert.Equal(1, await db.Letters.CountAsync());
        Assert.Empty(db.Set<InboxRecord>());
        await AssertPublishedAsync(app, "ok");
    }

    [Fact]
    public async Task A_handler_that_calls_the_inbox_again_fails_instead_of_being_skipped()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await StartAsync(shop, Provider.Sqlite, gossip => gossip
            .UseInbox<ShopContext>()
            .WithConsumerGroup<Nesting, string>("sales", "billing", Prompt));

        await app.Node.PublishAsync("sales", "sold");
        await app.Node.Groups.WaitUntilIdleAsync("sales", "billing");

        var letters = await app.Node.Groups.ReadDeadLettersAsync("sales", "billing").ToListAsync();
        Assert.Contains("remove the handler's call", Assert.Single(letters).Error);
    }

    [Fact]
    public async Task A_second_inbox_and_a_context_without_an_outbox_are_refused()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddDbContext<ShopContext>(db => db.UseSqlite("Data Source=:memory:"));
        var gossip = builder.Services.AddGossip(
            new GossipOptions { Listen = null, AllowInMemory = true })
            .UseInbox<ShopContext, Biller>()
            .WithConsumerGroup<Biller, string>("sales", "billing");
        using var host = builder.Build();

        Assert.Throws<InvalidOperationException>(gossip.UseInbox<DbContext>);
        Assert.Throws<InvalidOperationException>(gossip.UseInbox<DbContext, Biller>);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
        Assert.Contains("AddGossipOutbox<ShopContext>", failure.Message);
    }

    [Theory]
    [InlineData(ServiceLifetime.Transient, "injects ShopContext")]
    [InlineData(ServiceLifetime.Scoped, "injects DbContext")]
    public async Task A_second_instance_of_the_context_whose_changes_would_be_lost_is_refused(
        ServiceLifetime lifetime, string expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossipOutbox<ShopContext>()
            .AddDbContext<ShopContext>(db => db.UseSqlite("Data Source=:memory:"), lifetime)
            .AddScoped<DbContext, ShopContext>();
        builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true })
            .UseInbox<ShopContext>()
            .WithConsumerGroup<Biller, string>("sales", "billing");
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains(expected, failure.Message);
    }

    [Fact]
    public async Task A_responder_that_middleware_repeats_saves_only_its_last_attempt()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        var app = await StartAsync(shop, Provider.Sqlite, gossip => gossip
            .UseMiddleware<Repeating>()
            .UseInbox<ShopContext>()
            .WithResponder<Unsteady, string, string>("desk"));
        var patient = new GossipRequestOptions { Timeout = TimeSpan.FromMinutes(5) };

        await app.Node.RequestAsync<string, string>("desk", "ok", patient);

        await using var db = shop.Open();
        Assert.Equal(1, await db.Letters.CountAsync());
    }

    /// <summary>On PostgreSQL, the context has a retrying execution strategy.</summary>
    private static Task<ShopInstance> StartAsync(
        Shop shop, Provider provider, Action<GossipBuilder> register)
    {
        var app = shop.Add(services: all =>
        {
            if (provider == Provider.Postgres)
            {
                all.ConfigureDbContext<ShopContext>(
                    options => options.UseNpgsql(postgres => postgres.EnableRetryOnFailure()));
            }
        });
        register(app.Registrations);
        return app.StartAsync();
    }

    /// <summary>Its first attempt fails after it has saved a part.</summary>
    internal sealed class Biller(ShopContext db) : IMessageHandler<string>
    {
        public async Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            db.Invoices.Add(new());
            db.Publish("orders", "billed");
            await db.SaveChangesAsync(cancellationToken);
            db.Letters.Add(message.Attempt == 1 ? throw new IOException() : new());
        }
    }

    internal sealed class Nesting(ShopContext db) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            db.HandleOnceAsync("billing", message, () => db.Add(new Letter()), cancellationToken);
    }

    internal sealed class Repeating : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            var stop = context.CancellationToken;
            context.CancellationToken = new(canceled: true);
            await Assert.ThrowsAsync<OperationCanceledException>(() => next(context));
            context.CancellationToken = stop;
            await next(context);
        }
    }

    internal sealed class Unsteady(ShopContext db) : IGossipResponder<string, string>
    {
        public Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken)
        {
            db.Letters.Add(new());
            cancellationToken.ThrowIfCancellationRequested();
            return Task.FromResult("done");
        }
    }

    internal sealed class Desk(ShopContext db) : IGossipResponder<string, string>
    {
        public Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken)
        {
            db.Letters.Add(new());
            db.Publish("orders", request.Value);
            return request.Value == "ok"
                ? Task.FromResult("done")
                : throw new ResponderException("refused", "The request is refused.");
        }
    }
}
