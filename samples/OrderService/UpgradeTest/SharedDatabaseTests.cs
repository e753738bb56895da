using System.Runtime.Versioning;
using Gossip.Tests.Storage;
using OrderService.Projections;
using Xunit;
using Xunit.Abstractions;

namespace OrderService.UpgradeTest;

/// <summary>Runs the unchanged service with nodes that keep nothing in their folders.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(nameof(Shop))]
public sealed class SharedDatabaseTests(PostgresServer server, ITestOutputHelper output)
    : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData(Instance.Version2)]
    public async Task No_order_is_lost_if_all_instances_are_killed_and_one_returns(string version)
    {
        using var shop = new Shop(output, server.DefaultDatabase);
        var (all, first, last) = (shop.All, shop.All[0], shop.All[2]);
        Array.ForEach(all, instance => instance.Start(version, seed: first, all));
        await using var customers = new Customers(all);
        await Task.WhenAll(all.Select(instance => instance.WaitForHealthAsync("Healthy")));
        await customers.CancelAsync(last, await customers.PlaceAsync(first));
        var published = await Task.WhenAll(all.Select(customers.PlaceAsync));
        await Wait.UntilAsync(async () => Assert.Empty(published.Except(await ListAsync(first))));

        // The orders that a killed instance has not published yet wait in its own journal.
        Array.ForEach(all, instance => instance.Kill());
        last.Start(version, seed: last, all);
        await last.WaitForHealthAsync("Healthy");
        var lone = await customers.PlaceAsync(last);
        await Wait.UntilAsync(async () => Assert.Contains(lone, await ListAsync(last)));

        Array.ForEach(all[..2], instance => instance.Start(version, seed: last, all));
        await customers.CancelAsync(first, lone);
        await customers.DisposeAsync();

        await Wait.UntilAsync(() => Shop.AssertProjectionsAsync(customers, all));
        await Task.WhenAll(all.Select(instance => instance.WaitForHealthAsync("Healthy")));
        await Task.WhenAll(all.Select(instance => instance.StopAsync()));
        Assert.All(all, instance => Assert.Empty(Directory.GetDirectories(instance.Folder)));
    }

    private static async Task<IEnumerable<string>> ListAsync(Instance instance) =>
        (await instance.GetAsync<List<OrderRow>>("/orders")).Select(row => row.OrderId);
}
