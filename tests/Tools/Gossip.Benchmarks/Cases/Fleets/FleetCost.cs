using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures what an idle hub needs for each site, at a tenth of the sites and at all of them. The
/// figures for each site leave out what a hub with one site needs.
/// </summary>
internal sealed class FleetCost : ICase
{
    /// <summary>Covers four rounds of each site.</summary>
    public const double DefaultSeconds = 60;

    private const int DefaultSites = 500;

    /// <summary>The JIT compiler must finish, and each site must have had its first rounds.
    /// </summary>
    private const double DefaultWarmUpSeconds = 60;

    public async Task RunAsync(Settings settings, Report report)
    {
        var most = Math.Max(2, settings.Count ?? DefaultSites);
        var basis = await MeasureAsync(1, settings);
        foreach (var sites in new[] { most / 10, most }.Where(sites => sites > 1))
        {
            var cost = await MeasureAsync(sites, settings);
            var further = sites - 1;
            report.Add(new()
            {
                ["case"] = "fleet",
                ["sites"] = sites,
                ["add_seconds"] = Math.Round(cost.Adding.TotalSeconds, 2),
                ["broadcast_seconds"] = Math.Round(cost.Broadcast.TotalSeconds, 2),
                ["memory_bytes"] = cost.Memory,
                ["cpu_percent"] = Math.Round(cost.CpuPercent, 2),
                ["memory_bytes_per_site"] = (cost.Memory - basis.Memory) / further,
                ["heap_bytes_per_site"] = (cost.Heap - basis.Heap) / further,
                ["cpu_percent_per_site"] =
                    Math.Round((cost.CpuPercent - basis.CpuPercent) / further, 4),
                ["idle_bytes_per_second_per_site"] =
                    Math.Round((cost.BytesPerSecond - basis.BytesPerSecond) / further, 1),
            });
        }
    }

    private static async Task<Cost> MeasureAsync(int sites, Settings settings)
    {
        var time = TimeProvider.System;
        await using var fleet = new RunningFleet(settings);
        await fleet.StartHubAsync(nodes: 1);
        var hub = fleet.Hubs[0];
        var adding = await TimeAsync(() => fleet.AddSitesAsync(sites));
        await fleet.StartSitesAsync();
        await fleet.PublishAtEachSiteAsync(1);
        await fleet.WaitUntilHandledAsync();
        var broadcast = await TimeAsync(fleet.BroadcastAsync);
        await fleet.WaitUntilInSyncAsync(hub);
        await Task.Delay(TimeSpan.FromSeconds(settings.WarmUp ?? DefaultWarmUpSeconds), time);

        var usage = new Usage([hub.Id], time);
        await Task.Delay(TimeSpan.FromSeconds(settings.Seconds), time);
        var idle = usage.Stop();
        return new(
            adding, broadcast, Machine.MemoryBytes(hub.Id),
            (await hub.AskAsync("heap"))["bytes"]!.GetValue<long>(),
            100 * idle.CpuSeconds / idle.Seconds, idle.WireBytes / idle.Seconds);
    }

    private static async Task<TimeSpan> TimeAsync(Func<Task> work)
    {
        var began = TimeProvider.System.GetTimestamp();
        await work();
        return TimeProvider.System.GetElapsedTime(began);
    }

    private sealed record Cost(
        TimeSpan Adding, TimeSpan Broadcast, long Memory, long Heap, double CpuPercent,
        double BytesPerSecond);
}
