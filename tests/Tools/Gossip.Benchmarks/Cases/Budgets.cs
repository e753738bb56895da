using Gossip.Benchmarks.Cluster;
using Gossip.Simulation.Scenarios;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// The figures that a deployment is planned by, each beside its bound: propagation under load, the
/// sync of an empty node, idle traffic, and rounds by the number of nodes.
/// </summary>
internal sealed class Budgets : ICase
{
    public const int NodesUnlessSaid = 50;

    /// <summary>Payloads a second, each an entry of its own.</summary>
    public const int RateUnlessSaid = 10;

    /// <summary>Each process compiles for some seconds, and all share the machine.</summary>
    private const double JitSeconds = 240;

    /// <summary>A hundredth of a link of 10 Mbit/s.</summary>
    private const double IdleBytesPerSecondMax = 12_500;

    public async Task RunAsync(Settings settings, Report report)
    {
        var warm = settings with { WarmUp = settings.WarmUp ?? JitSeconds };
        var p99 = await FigureAsync(new Latency("disseminate"), warm, "p99_ms");
        Add($"p99_ms of {settings.Nodes} processes at {settings.Rate}/s", p99, 1000);

        var pair = settings with { Nodes = 2, WarmUp = 0 };
        Add("seconds to fill an empty node", await FigureAsync(new CatchUp(), pair, "seconds"), 5);

        var five = settings with { Nodes = 5, WarmUp = 10 };
        var perLink = await FigureAsync(new Idle(), five, "idle_bytes_per_second");
        Add("idle bytes/s of one node of five", 4 * perLink, IdleBytesPerSecondMax);

        for (var nodes = 8; nodes <= 512; nodes *= 2)
        {
            var outcome = Scenario.All["rounds-alone"].Run(nodes, seed: 1);
            Add($"rounds / log2 {nodes}", outcome.Figures["c_max"], 1);
        }

        void Add(string figure, double value, double bound) => report.Add(new()
        {
            ["case"] = "budgets",
            ["figure"] = figure,
            ["value"] = Math.Round(value, 2),
            ["bound"] = bound,
            ["kept"] = value <= bound,
        });
    }

    private static async Task<double> FigureAsync(ICase measured, Settings settings, string name)
    {
        var report = new Report(TextWriter.Null, isJson: true);
        await measured.RunAsync(settings, report);
        return report.Figures[0]["lost"]?.GetValue<long>() is > 0 and var lost
            ? throw new BenchmarkException($"{name}: {lost} deliveries did not come.")
            : report.Figures[0][name]!.GetValue<double>();
    }
}
