using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/fleets.md.</summary>
public static class FleetsPage
{
    public static async Task RunAsync(TextWriter output, CancellationToken token)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var gossip = builder.Services.AddSingleton(output)
            .AddGossip(GossipOptions.Hub with { Listen = "127.0.0.1:0", AllowInMemory = true })
            .AddMessage<Sale>("sale");
        gossip.WithConsumerGroup<Ledger, Sale>(FleetTopics.AllSites, "ledger");
        gossip.AddMessage<Reading>("reading").AddSiteValues<Reading>("readings");
        using var host = builder.Build();
        await host.StartAsync(token);
        var hub = host.Services.GetRequiredService<GossipNode>();

        await using var site = await GossipNode.StartAsync(
            GossipOptions.Site with
            {
                AllowInMemory = true,
                Listen = null,
                Bootstrap = [hub.Address!],
                JoinOffersFrom = [hub.Did],
            },
            new GossipDependencies { Messages = new MessageTypes().Add<Sale>("sale") },
            NullLoggerFactory.Instance, TimeProvider.System, token);
        await hub.Fleet.AddAsync("oslo", [site.Did.ToString()], token);
        await site.WaitForCatchUpAsync(FleetTopics.OwnSite, token);
        await SellAsync(site);

        await hub
            .SubscribeAsync<Sale>(FleetTopics.AllSites, new() { Start = StartAt.Beginning }, token)
            .FirstAsync(token);
        await hub.Groups.WaitUntilIdleAsync(FleetTopics.AllSites, "ledger", token);
        await host.StopAsync(token);
    }

    public static async Task SellAsync(IGossipPublisher publisher)
    {
        await publisher.PublishAsync(FleetTopics.OwnSite, new Sale(42m));
    }

    public static void ConfigureSite(GossipBuilder gossip)
    {
        gossip.AddMessage<Reading>("reading").AddLatest<Reading>(FleetTopics.OwnValues("readings"));
    }

    public static async Task ShowAsync(
        ISiteValues<Reading> readings, TextWriter page, CancellationToken token)
    {
        await foreach (var (site, change) in readings.WatchAsync(cancellationToken: token))
        {
            await page.WriteLineAsync(
                $"{site} {change.Key}: {change.Current?.Value.Celsius}", token);
        }
    }

    public static async Task LimitAsync(ISiteValues<Limit> limits)
    {
        await limits.ForSite("oslo").PutAsync("freezer-1", new Limit(-18));
    }

    public sealed record Reading(double Celsius);

    public sealed record Limit(double Celsius);

    public sealed record Sale(decimal Total);

    public sealed class Ledger(TextWriter book) : IMessageHandler<Sale>
    {
        public Task HandleAsync(Message<Sale> message, CancellationToken cancellationToken) =>
            book.WriteLineAsync(
                $"{FleetTopics.SiteOf(message.Topic)} sold {message.Value.Total}",
                cancellationToken);
    }
}
