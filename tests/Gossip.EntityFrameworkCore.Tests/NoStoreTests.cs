using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G53")]
public sealed class NoStoreTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outbox_keeps_its_rows_until_the_node_has_a_store(bool usesAkka)
    {
        await using var shop = await Shop.CreateAsync(null);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var options = new GossipOptions
        {
            SharedDatabase = builder.Configuration.GetConnectionString("shop"),
            Listen = null,
        };
        builder.Services.AddGossipOutbox<ShopContext>()
            .AddDbContext<ShopContext>(db => db.UseSqlite(shop.Connection));
        if (usesAkka)
        {
            builder.Services.AddGossipNode().AddAkka("app", akka => akka.WithGossip(options));
        }
        else
        {
            builder.Services.AddGossip(options);
        }

        using (var host = builder.Build())
        {
            await using var scope = host.Services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
            db.Publish("orders", "committed");
            await db.SaveChangesAsync();

            var refusal = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());
            Assert.Equal(GossipErrorCodes.NoStore, refusal.Code);
            Assert.Matches("^An outbox needs a store.* connection string .* null", refusal.Message);
            await host.StopAsync();
            Assert.Equal(1, await db.Outbox.CountAsync());
        }

        var app = await shop.StartAsync(new() { HandoverTimeout = TimeSpan.Zero });
        await shop.WaitForRowsAsync(0);
        Assert.Equal(1, await app.Node.CountAsync(new("orders"), 0));
    }

    [Fact]
    public async Task A_store_that_cannot_be_opened_fails_the_start_but_not_the_stop()
    {
        await using var shop = await Shop.CreateAsync(null);
        var file = shop.PathOf("file");
        await File.WriteAllTextAsync(file, "");
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossipOutbox<ShopContext>()
            .AddDbContext<ShopContext>(db => db.UseSqlite(shop.Connection))
            .AddGossip(new GossipOptions { DataDirectory = file, Listen = null });
        using var host = builder.Build();

        await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());

        // The relay must end by itself, because a stop would hide its failure.
        await host.Services.GetServices<IHostedService>().OfType<RelayService>().Single()
            .ExecuteTask!;
        await host.StopAsync();
    }
}
