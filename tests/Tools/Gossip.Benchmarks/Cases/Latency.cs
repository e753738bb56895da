using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Payloads at a steady rate: the time from publish to delivery elsewhere, and how many copies and
/// hops that takes.
/// </summary>
/// <param name="name">The case.</param>
internal sealed class Latency(string name) : ICase
{
    /// <summary>Nobody waits for an answer before the next is due.</summary>
    private const int Concurrency = 1024;

    /// <summary>At 200 a second what runs often is compiled once more for so long.</summary>
    private const double JitSeconds = 30;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = await NodeCluster.StartAsync(settings);
        var load = new Load(cluster, settings);
        var work = new Work(settings.Concurrency ?? Concurrency);
        await load.RunAsync(
            work with { Seconds = settings.WarmUp ?? JitSeconds, Rate = settings.Rate });
        for (var i = 0; i < settings.Repetitions; i++)
        {
            var before = await ArrivedAsync(cluster);
            var phase = await load.RunAsync(
                work with { Seconds = settings.Seconds, Rate = settings.Rate });
            var sorted = await load.LatenciesAsync();
            var figures = Figures(settings, phase, sorted);
            var arrived = await ArrivedAsync(cluster);
            figures["copies_mean"] = Math.Round(
                (arrived.All - before.All) / (arrived.New - before.New), 3);
            figures["hops_p99"] = Load.Percentile(await load.HopsAsync(), 0.99);
            report.Add(figures);
        }

        if (settings.IsProfiled)
        {
            await StageProfile.RunAsync(
                cluster,
                () => load.RunAsync(
                    work with { Seconds = settings.Seconds, Rate = settings.Rate }),
                report);
        }
    }

    /// <summary>Entries that all nodes have received: those that were new, and all.</summary>
    private static async Task<(double New, double All)> ArrivedAsync(NodeCluster cluster)
    {
        var counters = (await Task.WhenAll(cluster.Nodes.Select(n => n.AskAsync("status"))))
            .Select(status => status["counters"]!.AsObject()).ToArray();
        double Sum(string counter) => counters.Sum(c => c[counter]?.GetValue<long>() ?? 0);
        var fresh = Sum("entries-received");
        return (fresh, fresh + Sum("entries-duplicate"));
    }

    private JsonObject Figures(Settings settings, Phase phase, double[] sorted) => new()
    {
        ["case"] = name,
        ["nodes"] = settings.Nodes,
        ["size"] = settings.Size,
        ["topics"] = settings.Topics,
        ["rate"] = settings.Rate,
        ["p50_ms"] = Load.Percentile(sorted, 0.5),
        ["p90_ms"] = Load.Percentile(sorted, 0.9),
        ["p99_ms"] = Load.Percentile(sorted, 0.99),
        ["max_ms"] = Load.Percentile(sorted, 1),
        ["lost"] = phase.Lost,
        ["duplicates"] = phase.Duplicates,
        ["samples"] = sorted.Length,
        ["cpu_seconds_per_1000_deliveries"] = Math.Round(phase.CpuPer1000, 5),
        ["wire_bytes_per_delivery"] = Math.Round(phase.WirePerDelivery, 1),
        ["disk_bytes_per_delivery"] = phase.Taken.DiskBytes / Math.Max(1, phase.Received),
        ["share_of_others"] = Math.Round(phase.Taken.ShareOfOthers, 3),
    };
}
