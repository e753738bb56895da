using Gossip.Actors;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Checks that the size of a latest-value topic follows its keys and not its history: after many
/// writes, for a new node, and after all keys are deleted. It forces no snapshot.
/// </summary>
internal sealed class LatestSize(string name = "latest-size") : ICase
{
    public async Task RunAsync(Settings settings, Report report)
    {
        using var processes = new NodeCluster(settings);
        await using var cluster = new LatestCluster(settings, processes.Folder);
        await cluster.StartAsync();
        var started = TimeProvider.System.GetTimestamp();
        var diskBytesMax = 0L;
        for (var pass = 0; pass < settings.WritesPerKey; pass++)
        {
            await cluster.PutAllAsync();
            diskBytesMax = Math.Max(diskBytesMax, cluster.DiskBytes);
        }

        report.Add(new()
        {
            ["case"] = name,
            ["figure"] = "writing",
            ["writes"] = (long)settings.WritesPerKey * cluster.Keys.Length,
            ["seconds"] = Math.Round(TimeProvider.System.GetElapsedTime(started).TotalSeconds, 1),
            ["disk_bytes_max"] = diskBytesMax,
        });
        await ReportSizeAsync("written", await cluster.LiveBytesAsync());
        report.Add(await cluster.MeasureNewcomerAsync(name));

        await cluster.WriteAllAsync(key => LatestWrite.Delete(key));
        await Task.Delay(settings.Grace, TimeProvider.System);
        await ReportSizeAsync("deleted", liveBytes: 0);
        await cluster.CheckEqualAsync(keys: 0);

        async Task ReportSizeAsync(string figure, long liveBytes) => report.Add(new()
        {
            ["case"] = name,
            ["figure"] = figure,
            ["live_bytes"] = liveBytes,
            ["bound_bytes"] = await cluster.WaitForBoundAsync(liveBytes),
            ["stored_bytes"] = await cluster.StoredBytesAsync(),
            ["disk_bytes"] = cluster.DiskBytes,
            ["snapshots_written"] = (await Task.WhenAll(
                cluster.Values.Select(v => v.GetStatusAsync()))).Sum(s => s.SnapshotsWritten),
        });
    }
}
