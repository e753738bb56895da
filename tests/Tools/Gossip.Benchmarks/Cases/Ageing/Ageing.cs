using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Compares a cluster whose nodes were replaced many times with a young one that holds the same
/// messages, and does the same for a fleet whose sites restart. README.md describes the method.
/// </summary>
internal sealed class Ageing : ICase
{
    private const int Replacements = 300;

    public async Task RunAsync(Settings settings, Report report)
    {
        var count = settings.Count ?? Replacements;
        if (count < AgeingCluster.ReplacementsMin)
        {
            throw new BenchmarkException(
                $"ageing needs a --count of at least {AgeingCluster.ReplacementsMin}.");
        }

        await CompareFleetsAsync(settings, report);
        var young = await MeasureAsync(settings, count, isAged: false);
        var aged = await MeasureAsync(settings, count, isAged: true);
        foreach (var (figure, value) in aged)
        {
            var row = Row(figure, ("young", young[figure]), ("aged", value));
            row["replacements"] = count;
            if (figure is AgeingFigures.StoredBytes or AgeingFigures.CatchUpCpu)
            {
                row["added_per_replacement"] = Math.Round((value - young[figure]) / count, 3);
            }

            report.Add(row);
        }

        var (one, three) = await WritersInTurn.MeasureAsync(settings, count);
        report.Add(Row("in_turn_catch_up_cpu_ms", ("one_writer", one), ("three_writers", three)));
    }

    private static async Task CompareFleetsAsync(Settings settings, Report report)
    {
        if (settings.Sites <= 0)
        {
            return;
        }

        var (young, aged) = await RestartingFleet.MeasureAsync(settings);
        foreach (var (figure, value) in aged)
        {
            var row = Row($"fleet_{figure}", ("young", young[figure]), ("aged", value));
            row["sites"] = settings.Sites;
            report.Add(row);
        }
    }

    private static async Task<OrderedDictionary<string, double>> MeasureAsync(
        Settings settings, int count, bool isAged)
    {
        using var cluster = new AgeingCluster(settings);
        await cluster.BuildAsync(count, isAged);
        return await new AgeingFigures(cluster, settings).MeasureAsync();
    }

    private static JsonObject Row(
        string figure, (string Name, double Value) basis, (string Name, double Value) other) =>
        new()
        {
            ["case"] = "ageing",
            ["figure"] = figure,
            [basis.Name] = Math.Round(basis.Value, 3),
            [other.Name] = Math.Round(other.Value, 3),
            ["ratio"] = basis.Value > 0 ? Math.Round(other.Value / basis.Value, 2) : null,
        };
}
