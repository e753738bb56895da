using System.Net;
using System.Net.NetworkInformation;

namespace RetailChain.Tests;

/// <summary>A head office and three shops, which the tests share.</summary>
public sealed class Chain : IAsyncLifetime
{
    public static readonly TimeSpan ReminderDelay = TimeSpan.FromSeconds(5);

    /// <summary>The one shop whose timeout is short enough for a test to wait for it.</summary>
    public const string ImpatientShop = "tromso";

    private readonly string _hubAddress = FreeAddress();

    public Application Office =>
        field ??= new("RetailChain.HeadOffice", $"--Gossip:Listen={_hubAddress}");

    public Dictionary<string, Application> Shops { get; } = [];

    public async Task InitializeAsync()
    {
        await Office.StartAsync();
        await SetPriceAsync("tea", 3.50m);
        foreach (var name in new[] { "oslo", "bergen", ImpatientShop })
        {
            await StartShopAsync(name);
            await AddToFleetAsync(name);
        }

        foreach (var shop in Shops.Values)
        {
            await Wait.UntilAsync(() => shop.GetAsync("/prices/tea"));
        }
    }

    public async Task<Application> StartShopAsync(string name)
    {
        Shops[name] = new(
            "RetailChain.Shop",
            $"--Gossip:Bootstrap:0={_hubAddress}",
            $"--Gossip:JoinOffersFrom:0={Office.Did}",
            $"--Shop:Timeout={TimeSpan.FromSeconds(name == ImpatientShop ? 10 : 60)}",
            $"--Shop:ReminderDelay={ReminderDelay}");
        await Shops[name].StartAsync();
        return Shops[name];
    }

    /// <summary>Makes the request of <c>gossip fleet add</c>.</summary>
    public Task AddToFleetAsync(string name) => Office.PostAsync(
        "/gossip/fleet/sites",
        new { sites = new[] { new { name, nodes = new[] { Shops[name].Did } } } });

    public async Task SetPriceAsync(string product, decimal amount) =>
        (await Office.Http.PutAsJsonAsync($"/prices/{product}", new { amount }))
            .EnsureSuccessStatusCode();

    public async Task WhileOfficeIsDownAsync(Func<Task> act)
    {
        Office.Kill();
        try
        {
            await act();
        }
        finally
        {
            await Office.StartAsync();
        }
    }

    public Task DisposeAsync()
    {
        foreach (var application in Shops.Values.Append(Office))
        {
            application.Dispose();
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Avoids the ports that the system assigns, because another process could get such a port
    /// while the office is down.
    /// </summary>
    private static string FreeAddress()
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        var free = Enumerable.Range(10_000, 2_000).Except(used.Select(end => end.Port)).ToArray();
        return $"{IPAddress.Loopback}:{free[Environment.ProcessId % free.Length]}";
    }
}
