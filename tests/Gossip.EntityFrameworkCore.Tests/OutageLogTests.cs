using System.Collections.Concurrent;
using System.Data.Common;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Two instances with a shared database, a group, an outbox and an inbox.</summary>
[Slow]
[Row("G55")]
public sealed class OutageLogTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    /// <summary>The outbox polls several times meanwhile.</summary>
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(4);

    [PostgresFact]
    public async Task An_outage_logs_its_beginning_and_its_end_and_no_errors()
    {
        await using var shop = await Shop.CreateAsync(server);
        var (log, otherLog) = (new Lines(), new Lines());
        using var host = await StartAsync(shop, log);
        using var other = await StartAsync(shop, otherLog);
        await SellAsync(host, shop, invoices: 1);
        log.All.Clear();
        otherLog.All.Clear();

        await shop.InterruptDatabaseAsync(async () =>
        {
            var publisher = host.Services.GetRequiredService<IGossipPublisher>();
            await Assert.ThrowsAsync<GossipException>(() => publisher.PublishAsync("sales", "x"));
            await Task.Delay(Outage, TimeProvider.System);
        });
        await SellAsync(host, shop, invoices: 2);
        await Cluster.UntilAsync(
            () => Task.FromResult(log.Has("outage has ended") && otherLog.Has("outage has ended")),
            () => "The end is not logged.");

        foreach (var lines in new[] { log.All.ToArray(), otherLog.All.ToArray() })
        {
            Assert.DoesNotContain(lines, line => line.Level >= LogLevel.Error);
            Assert.Contains(lines, line => line.Text.Contains("outage has begun"));
            Assert.All(
                lines.Where(line => line.Text.Contains("keeps trying")),
                line => Assert.Contains("storage outage", line.Text));
        }

        // The application's own statements are logged as before.
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
        await Assert.ThrowsAnyAsync<DbException>(() => db.Database.ExecuteSqlRawAsync("nonsense"));
        Assert.Contains(log.All, line => line.Level == LogLevel.Error);
        await Task.WhenAll(host.StopAsync(), other.StopAsync());
    }

    private static async Task<IHost> StartAsync(Shop shop, Lines log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop" });
        builder.Logging.AddProvider(log)
            .AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
        builder.Services.AddDbContext<ShopContext>(db => db.UseNpgsql(shop.Connection))
            .AddGossipOutbox<ShopContext>()
            .AddGossip(new GossipOptions
            {
                SharedDatabase = shop.Connection,
                Listen = "127.0.0.1:0",
            })
            .UseInbox<ShopContext>()
            .WithConsumerGroup<Biller, string>("sales", "billing");
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task SellAsync(IHost host, Shop shop, int invoices)
    {
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
        db.Publish("sales", "sold");
        await db.SaveChangesAsync();
        await Cluster.UntilAsync(
            async () => await db.Invoices.CountAsync() == invoices, () => "No invoice is saved.");
        await shop.WaitForRowsAsync(0);
    }

    private sealed class Biller(ShopContext db) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            db.Invoices.Add(new());
            db.Publish("billed", message.Value);
            return Task.CompletedTask;
        }
    }

    private sealed class Lines : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<(LogLevel Level, string Text)> All { get; } = new();

        public bool Has(string text) => All.Any(line => line.Text.Contains(text));

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            All.Enqueue((logLevel, $"{eventId.Id}: {formatter(state, exception)} {exception}"));

        public void Dispose()
        {
        }
    }
}
