using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.Requests;

/// <summary>The examples of docs/requests.md.</summary>
public static class RequestsPage
{
    public static void Register(HostApplicationBuilder builder)
    {
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<StockQuery>("stock-query")
            .AddMessage<Stock>("stock")
            .WithResponder<StockDesk, StockQuery, Stock>("catalog/stock");
    }

    public static void RegisterOnHub(GossipBuilder gossip)
    {
        gossip.WithResponder<StockDesk, StockQuery, Stock>(FleetTopics.AllSites);
    }

    public static async Task<Stock> AskAsync(
        IGossipRequester requester, string sku, CancellationToken token)
    {
        var stock = await requester.RequestAsync<StockQuery, Stock>(
            "catalog/stock", new(sku), cancellationToken: token);
        return stock;
    }

    public static async Task<Stock> AskSiteAsync(
        IGossipRequester requester, string sku, CancellationToken token)
    {
        var stock = await requester.RequestAsync<StockQuery, Stock>(
            FleetTopics.Site("oslo"), new(sku), new() { Timeout = TimeSpan.FromSeconds(3) }, token);
        return stock;
    }
}

public interface IWarehouse
{
    Task<int?> CountAsync(string sku, CancellationToken cancellationToken);
}

public sealed record StockQuery(string Sku);

public sealed record Stock(int Count);

public sealed class StockDesk(IWarehouse warehouse) : IGossipResponder<StockQuery, Stock>
{
    public async Task<Stock> RespondAsync(
        Message<StockQuery> request, CancellationToken cancellationToken) =>
        await warehouse.CountAsync(request.Value.Sku, cancellationToken) is { } count
            ? new Stock(count)
            : throw new ResponderException("sku-unknown", "There is no such product.");
}
