using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Compares what a new node spends on topics that were written in different ways. The second row
/// of each pair has the ratio of its CPU time to that of the first.
/// </summary>
internal static class CatchUpHistories
{
    private const int Entries = 30_000;

    public static async Task RunAsync(Settings settings, Report report)
    {
        var entries = Math.Max(100, settings.Count ?? Entries);
        (WrittenHistory, WrittenHistory)[] pairs =
        [
            (WrittenHistory.InTurn(1, entries), WrittenHistory.InTurn(3, entries)),
            (WrittenHistory.OfLogs(entries / 100), WrittenHistory.OfLogs(entries / 10)),
            (WrittenHistory.OfFullClocks(entries / 100), WrittenHistory.OfFullClocks(entries / 10)),
        ];
        for (var i = 0; i < settings.Repetitions; i++)
        {
            foreach (var (first, second) in pairs)
            {
                var baseline = await MeasureAsync(first, null, settings, report);
                await MeasureAsync(second, baseline, settings, report);
            }
        }
    }

    /// <summary>Reports one catch-up, and returns its CPU seconds.</summary>
    private static async Task<double> MeasureAsync(
        WrittenHistory history, double? baseline, Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        await cluster.AddAsync(1, AgeingWorker.Command);
        await cluster.PauseAsync(
            () => history.StoreAsync(cluster.Nodes[0].Directory, settings.Size));
        var node = cluster.Launch(AgeingWorker.Command);
        await cluster.OpenAsync(node, NodeCluster.AnyPort);
        var compiled = Machine.CompilerSeconds(node.Id);
        await node.AskAsync("wait", new() { ["messages"] = history.Messages });
        var cpu = Math.Max(0.01, Machine.CpuSeconds(node.Id) - node.ReadyCpuSeconds);
        report.Add(new()
        {
            ["case"] = "catch-up",
            ["history"] = history.Name,
            ["logs"] = history.Logs,
            ["cpu_seconds"] = Math.Round(cpu, 2),
            ["compiler_seconds"] = Math.Round(Machine.CompilerSeconds(node.Id) - compiled, 2),
            ["ratio"] = Math.Round(cpu / (baseline ?? cpu), 2),
            ["memory_bytes_max"] = Machine.MemoryBytesMax(node.Id),
            ["heap_bytes"] = (long)(await node.AskAsync("heap"))["bytes"]!,
            ["stored_bytes"] = (long)(await node.AskAsync("stored"))["bytes"]!,
        });
        return cpu;
    }
}
