using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Two nodes hold the same logs, but one lacks the last entry of each: the round that repairs it.
/// It is measured twice: the first time, the processes are new.
/// </summary>
internal sealed class Repair : ICase
{
    private const int Entries = 1_000_000;

    /// <summary>Entries that are missing, each in a log of its own.</summary>
    private const int Logs = 1_000;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = await NodeCluster.StartAsync(settings with { Nodes = 2 });
        await cluster.AskAllAsync("watch-rounds");
        await MeasureAsync(cluster, settings, (settings.Count ?? Entries) / Logs, report);
        await MeasureAsync(cluster, settings, 2, report);
    }

    private static async Task MeasureAsync(
        NodeCluster cluster, Settings settings, int entriesPerLog, Report report)
    {
        var nodes = cluster.Nodes;
        await cluster.PauseAsync(() => StoreFiller.FillBothAsync(
            nodes[0].Directory, nodes[1].Directory, Logs, entriesPerLog, settings.Size));
        var usage = new Usage(cluster.Processes, TimeProvider.System);
        JsonObject? round = null;
        await NodeCluster.UntilAsync(
            async () =>
            {
                var repairs = await cluster.AskAllAsync("repair");
                round = repairs.FirstOrDefault(repair => repair.Count > 0);
                return round is not null;
            },
            TimeSpan.FromMinutes(1),
            "no round repaired anything");
        var figures = round!.DeepClone().AsObject();
        figures["case"] = "repair";
        figures["entries"] = (await nodes[0].AskAsync("topic"))["entries"]!.GetValue<long>();
        figures["cpu_seconds"] = Math.Round(usage.Stop().CpuSeconds, 3);
        figures["memory_bytes_max"] = nodes.Max(node => Machine.MemoryBytesMax(node.Id));
        report.Add(figures);
    }
}
