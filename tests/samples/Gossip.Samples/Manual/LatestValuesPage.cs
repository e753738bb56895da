using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/latest-values.md.</summary>
public static class LatestValuesPage
{
    public static async Task RunAsync(TextWriter output, CancellationToken token)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Gossip:DataDirectory"] = "none";
        builder.Configuration["Gossip:Listen"] = "127.0.0.1:0";
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<Price>("price")
            .AddLatest<Price>("prices");
        using var host = builder.Build();
        await host.StartAsync(token);
        var prices = host.Services.GetRequiredService<ILatestValues<Price>>();

        await prices.PutAsync("fruit/apple", new Price(1.20m), cancellationToken: token);
        await prices.DeleteAsync("fruit/pear", cancellationToken: token);

        var apple = await prices.GetAsync("fruit/apple", token); // null if the key has no value
        var fruit = await prices.ListAsync("fruit/", cancellationToken: token); // sorted by key

        await output.WriteLineAsync(
            $"{fruit.Count} fruit, {apple?.Value.Amount * 100:0} cents", token);
        await ImportAsync(prices, DateTimeOffset.UnixEpoch);
        var imported = await prices.ListAsync(cancellationToken: token);
        await output.WriteLineAsync($"then {imported.Single().Key}", token);
        await host.StopAsync(token);
    }

    public static async Task WatchAsync(ILatestValues<Price> prices, CancellationToken token)
    {
        await foreach (var change in prices.WatchAsync("fruit/", token))
        {
            Console.WriteLine(change switch
            {
                { Current: { } price } => $"{change.Key} costs {price.Value.Amount}",
                { IsDeleted: true } => $"{change.Key} is no longer sold",
                _ => $"{change.Key} cannot be read: {change.Error!.Message}",
            });
        }
    }

    private static async Task ImportAsync(ILatestValues<Price> prices, DateTimeOffset decidedAt)
    {
        var version = LatestWrite.VersionAt(decidedAt);
        await prices.WriteAsync(
        [
            LatestWrite.Put("fruit/plum", new Price(0.80m)) with { Version = version },
            LatestWrite.Delete("fruit/apple"),
        ]);
    }

    public sealed record Price(decimal Amount);
}
