using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// One node holds a topic of many logs, the other nothing: the time until both are equal.
/// </summary>
internal sealed class ManyLogs : ICase
{
    private const int Logs = 100_000;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = await NodeCluster.StartAsync(settings with { Nodes = 2 });
        await cluster.EndAsync(0, isKilled: false);
        var logs = settings.Count ?? Logs;
        await StoreFiller.FillLogsAsync(cluster.Nodes[0].Directory, logs, settings.Size);
        var other = cluster.Nodes[1];
        var usage = new Usage([other.Id], TimeProvider.System);
        var full = await cluster.RestartAsync(0, 0);
        await NodeCluster.UntilAsync(
            async () =>
            {
                // By a counter: the status of a topic reads every log.
                await Task.Delay(PollInterval, TimeProvider.System);
                var counters = (await other.AskAsync("status"))["counters"]!;
                return (long?)counters["entries-received"] >= logs;
            },
            TimeSpan.FromMinutes(60),
            "the nodes did not become equal");
        var taken = usage.Stop();
        report.Add(new()
        {
            ["case"] = "many-logs",
            ["logs"] = logs,
            ["seconds"] = Math.Round(taken.Seconds, 3),
            ["ready_seconds"] = Math.Round(full.ReadySeconds, 3),
            ["wire_bytes"] = taken.WireBytes,
            ["cpu_seconds"] = Math.Round(taken.CpuSeconds + Machine.CpuSeconds(full.Id), 3),
            ["memory_bytes_max"] = Machine.MemoryBytesMax(full.Id),
            ["memory_bytes_max_other"] = Machine.MemoryBytesMax(other.Id),
        });
    }
}
