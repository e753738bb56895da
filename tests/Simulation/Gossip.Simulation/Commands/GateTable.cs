using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.Simulation.Commands;

/// <summary>Plays what the gates are about, and prints each figure with its bound.</summary>
internal static class GateTable
{
    /// <summary>Larger networks are played with the first seed alone.</summary>
    private const int ManySeedsMax = 100;

    public static async Task<int> RunAsync(
        IEnumerable<Gate> gates, Options options, TextWriter output, TextWriter errors)
    {
        var watch = Stopwatch.StartNew();
        var missed = 0;
        var played = from gate in gates
                     from bound in gate.Bounds
                     where bound.Nodes <= options.Nodes
                     group (gate.Figure, bound.Highest) by (bound.Nodes, gate.Scenario) into run
                     orderby run.Key.Nodes
                     select run;
        foreach (var run in played)
        {
            var (nodes, scenario) = run.Key;
            var last = nodes > ManySeedsMax ? options.First : options.Last;
            var outcomes = await Workers.PlayAsync(
                options with { Scenario = scenario, Nodes = nodes, Last = last }, errors);
            foreach (var broken in outcomes.Where(outcome => outcome.Failure is not null))
            {
                missed++;
                await errors.WriteLineAsync(
                    $"{scenario}, {nodes} nodes, seed {broken.Seed}: {broken.Failure}");
            }

            var figures = Report.FiguresOf(outcomes);
            foreach (var (figure, highest) in run)
            {
                if (!figures.TryGetValue(figure, out var value))
                {
                    missed++;
                    await errors.WriteLineAsync(
                        $"{scenario}, {nodes} nodes: the scenario did not report {figure}");
                    continue;
                }

                var isKept = value <= highest;
                missed += isKept ? 0 : 1;
                await output.WriteLineAsync(options.IsJson
                    ? new JsonObject
                    {
                        ["scenario"] = scenario,
                        ["nodes"] = nodes,
                        ["figure"] = figure,
                        ["value"] = value,
                        ["bound"] = highest,
                        ["kept"] = isKept,
                    }.ToJsonString()
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"{(isKept ? "kept" : "MISSED"),-7}{scenario,-16}{nodes,5} nodes  "
                            + $"{figure,-20}{value,9:0.##}  at most {highest}"));
            }
        }

        await errors.WriteLineAsync(
            $"{missed} missed; took {watch.Elapsed.TotalSeconds:0} s");
        return missed == 0 ? 0 : 1;
    }
}
