using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// This project and others in turn, with the same publisher and the same subscribers: bursts as
/// fast as they go, then a steady rate. Bursts, since some systems never make a publisher wait.
/// </summary>
internal sealed class Compare : ICase
{
    private const int BurstPayloadsMax = 100_000;
    private const int BurstBytesMax = 64 * 1024 * 1024;

    public async Task RunAsync(Settings settings, Report report)
    {
        ComparedSystem[] systems =
            [ComparedSystem.All[0], .. settings.Against.Select(ComparedSystem.Named)];
        for (var i = 0; i < settings.Repetitions; i++)
        {
            double? ours = null;
            foreach (var system in systems)
            {
                var figures = await MeasureAsync(system, settings);
                var rate = (double)figures["payloads_per_second"]!;
                figures["ratio"] = Math.Round((ours ??= rate) / rate, 2);
                report.Add(figures);
            }
        }
    }

    private static async Task<JsonObject> MeasureAsync(ComparedSystem system, Settings settings)
    {
        using var cluster = new NodeCluster(settings);
        await system.StartAsync(cluster, settings.Nodes);
        var load = new Load(cluster, settings);
        var burst = new Work(
            settings.Concurrency ?? system.Concurrency ?? Work.OpenCalls(settings.Size))
        {
            Count = settings.Count ?? Math.Min(BurstPayloadsMax, BurstBytesMax / settings.Size),
        };
        var steady = new Work(burst.Concurrency) { Rate = settings.Rate };
        await load.RunAsync(steady with { Seconds = settings.WarmUpSeconds });
        await RepeatAsync(load, burst, settings.WarmUpSeconds);
        var bursts = await RepeatAsync(load, burst, settings.Seconds);
        var paced = await load.RunAsync(steady with { Seconds = settings.Seconds });
        var latencies = await load.LatenciesAsync();
        return new()
        {
            ["case"] = "compare",
            ["system"] = system.Name,
            ["nodes"] = settings.Nodes,
            ["size"] = settings.Size,
            ["payloads_per_second"] =
                Math.Ceiling(bursts.Sum(b => b.Published) / bursts.Sum(b => b.Seconds)),
            ["cpu_seconds_per_1000_deliveries"] = Math.Round(bursts.Average(b => b.CpuPer1000), 5),
            ["rate"] = settings.Rate,
            ["p50_ms"] = Load.Percentile(latencies, 0.5),
            ["p99_ms"] = Load.Percentile(latencies, 0.99),
            ["lost"] = bursts.Sum(b => b.Lost) + paced.Lost,
            ["memory_bytes_max"] = cluster.Processes.Sum(Machine.MemoryBytesMax),
        };
    }

    private static async Task<List<Phase>> RepeatAsync(Load load, Work burst, double seconds)
    {
        var phases = new List<Phase>();
        while (phases.Sum(phase => phase.Taken.Seconds) < seconds)
        {
            phases.Add(await load.RunAsync(burst));
        }

        return phases;
    }
}
