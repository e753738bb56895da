using System.Text.Json;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// The sites of a hub. They run in another process, so only the hub is measured.
/// </summary>
internal static class SiteDimension
{
    /// <summary>This process is not measured, and starts sooner with tiers.</summary>
    private static readonly string[] SitesCommand =
        ["env", "DOTNET_TieredCompilation=1", .. Self.Command, SitesWorker.Verb];

    private static readonly TimeSpan RedialTime = TimeSpan.FromSeconds(2);

    /// <summary>The hub has a consumer group for all sites, and no common topic.</summary>
    public static async Task SeparateAsync(GrowthRun run)
    {
        var options = GossipOptions.Hub with { Fleet = new() { CommonTopic = false } };
        await run.StartAsync(options, hasPeer: false);
        using var process = NodeProcess.Launch("", SitesCommand);
        var sites = await CreateSitesAsync(run, process);
        var handled = 0;
        await JoinGroupAsync();
        await run.StepAsync("create", () => run.Node.Fleet.AddAsync(sites));
        await run.StepAsync("connect", () => ConnectAsync(run, process));
        await run.StepAsync("use", UseAsync);
        await run.StepAsync("list", () => run.Node.Fleet.ListAsync());
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await run.RestartAsync();
            await JoinGroupAsync();
            await UseAsync();
        });
        await run.StepAsync("remove", async () =>
        {
            foreach (var site in sites)
            {
                await run.Node.Fleet.RemoveAsync(site.Name);
            }

            // A removed site dials again to learn why, and a short run would end before that.
            await Task.Delay(RedialTime, TimeProvider.System);
        });

        Task JoinGroupAsync() => run.Node.Groups.JoinAsync<string>(
            FleetTopics.AllSites, "ledger",
            (_, _) => Task.FromResult(Interlocked.Increment(ref handled)),
            new() { JoinTimeout = TimeSpan.Zero });

        async Task UseAsync()
        {
            var expected = Volatile.Read(ref handled) + run.Count;
            await process.AskAsync("sell");
            await GrowthRun.UntilAsync(
                () => Volatile.Read(ref handled) >= expected, "A message was not handled.");
        }
    }

    /// <summary>All sites read a common topic, whose policy has an invitation for each.</summary>
    public static async Task CommonAsync(GrowthRun run)
    {
        await run.StartAsync(GossipOptions.Hub, hasPeer: false);
        using var process = NodeProcess.Launch("", SitesCommand);
        var sites = await CreateSitesAsync(run, process);
        await run.OneByOneAsync("create", i => run.Node.Fleet.AddAsync([sites[i]]));
        await run.StepAsync("connect", async () =>
        {
            await ConnectAsync(run, process);
            await UseAsync();
        });
        await run.StepAsync("use", UseAsync);
        await run.IdleAsync();

        async Task UseAsync()
        {
            var price = $"price-{run.Costs.Count}";
            await run.Node.PublishAsync(FleetTopics.Common, price);
            await process.AskAsync("receive", new() { ["text"] = price });
        }
    }

    private static async Task<FleetSite[]> CreateSitesAsync(GrowthRun run, NodeProcess process)
    {
        var created = await process.AskAsync("create", new() { ["count"] = run.Count });
        return created["sites"].Deserialize<FleetSite[]>()!;
    }

    private static async Task ConnectAsync(GrowthRun run, NodeProcess process) =>
        await process.AskAsync(
            "connect", new() { ["address"] = run.Node.Address, ["key"] = $"{run.Node.Did}" });
}
