using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Samples.EntityFrameworkCore;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Checks a process that has an outbox but no node.</summary>
[Slow]
[Row("G28")]
public sealed class NodelessTests
{
    [Fact]
    public async Task The_service_publishes_what_the_job_of_the_guide_has_saved()
    {
        await using var shop = await Shop.CreateAsync(null);
        var connection = $"Data Source={shop.PathOf("sales.db")};Pooling=false";
        var jobBuilder = Host.CreateEmptyApplicationBuilder(new());
        OutboxSample.RegisterJob(jobBuilder, connection);
        using var job = jobBuilder.Build();
        var db = job.Services.GetRequiredService<SalesContext>();
        await db.Database.EnsureCreatedAsync();
        await job.StartAsync();
        await OutboxSample.RecordAsync(db);
        await job.StopAsync();
        Assert.NotNull((await db.Set<OutboxMessage>().SingleAsync()).KeyHash);

        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["Gossip:DataDirectory"] = "none";
        builder.Configuration["Gossip:Listen"] = "127.0.0.1:0";
        OutboxSample.Register(builder, connection);
        using var service = builder.Build();
        await service.StartAsync();

        await Cluster.UntilAsync(() => db.Receipts.AnyAsync(), () => "There is no receipt.");
        await service.StopAsync();
    }

    [Fact]
    public async Task A_job_without_a_host_validates_and_saves_every_kind_of_row()
    {
        await using var shop = await Shop.CreateAsync(null);
        await using var job = CreateServices(
            shop, services => services.AddGossipMessages(new() { PayloadBytesMax = 1000 }));
        var db = job.GetRequiredService<ShopContext>();

        await db.HandleOnceAsync("import", new Message<string>("") { Id = "1" }, () =>
        {
            db.Publish("orders", "later", new() { Delay = TimeSpan.FromDays(1), DelayKey = "a" });
            db.CancelDelayed("orders", "b");
            db.PutLatest("prices", "apple", "1.20", new() { TimeToLive = TimeSpan.FromDays(1) });
        });

        Assert.Equal(3, await db.Outbox.CountAsync());
        Assert.Equal("payload-too-large", CodeOf(() => db.Publish("orders", new byte[1001])));
        Assert.Equal("message-type-unknown", CodeOf(() => db.Publish("orders", new Letter())));
        Assert.Equal("topic-in-memory", CodeOf(() => db.Publish("memory:orders", "")));

        static string CodeOf(Action publish) => Assert.Throws<GossipException>(publish).Code;
    }

    [Fact]
    public async Task Mistakes_in_the_setup_of_a_job_say_what_to_do()
    {
        await using var shop = await Shop.CreateAsync(null);

        await AssertSaysAsync("has no node.*AddGossipMessages", _ => { });
        await AssertSaysAsync(
            "call AddGossip instead", all => all.AddGossipMessages().AddLatest<string>("prices"));
        await AssertSaysAsync("inside WithGossip", all => all.AddGossipNode().AddGossipMessages());

        async Task AssertSaysAsync(string text, Action<IServiceCollection> register)
        {
            await using var job = CreateServices(shop, register);
            AssertSays(text, () => job.GetRequiredService<ShopContext>().Publish("orders", ""));
            AssertSays(text, () => job.GetServices<IHostedService>());
        }

        static void AssertSays(string text, Action mistake) =>
            Assert.Matches(text, Assert.Throws<InvalidOperationException>(mistake).Message);
    }

    private static ServiceProvider CreateServices(Shop shop, Action<IServiceCollection> register)
    {
        var services = new ServiceCollection().AddGossipOutbox<ShopContext>()
            .AddDbContext<ShopContext>(db => db.UseSqlite(shop.Connection));
        register(services);
        return services.BuildServiceProvider();
    }
}
