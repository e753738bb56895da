using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Simulation.Scenarios;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// What does a node pay in networks of more and more nodes? They are simulated, in this process.
/// </summary>
internal sealed class Scale : ICase
{
    public const int NodesUnlessSaid = 1000;

    private static readonly int[] Sizes = [8, 25, 50, 100, 250, 500, 1000, 2500, 5000];

    private static readonly (string Name, string Figure)[] Figures =
    [
        ("first_copies_mean", "first_copies_mean"),
        ("copies_mean", "copies_mean"),
        ("hops_p99", "hops_p99"),
        ("p50_ms", "p50_ms"),
        ("p99_ms", "p99_ms"),
        ("lost", "lost"),
        ("memory_bytes_per_node", "memory_bytes_mean"),
        ("idle_bytes_per_second", "idle_bytes_mean"),
    ];

    public Task RunAsync(Settings settings, Report report)
    {
        foreach (var nodes in Sizes.Where(nodes => nodes <= settings.Nodes))
        {
            var outcome = Scenario.All["disseminate"].Run(nodes, seed: 1);
            if (outcome.Failure is { } failure)
            {
                throw new BenchmarkException($"{nodes} nodes: {failure}");
            }

            report.Add(new(
            [
                KeyValuePair.Create("case", (JsonNode?)"scale"),
                KeyValuePair.Create("nodes", (JsonNode?)nodes),
                .. Figures.Select(f => KeyValuePair.Create(
                    f.Name, (JsonNode?)Math.Round(outcome.Figures[f.Figure], 2))),
            ]));
        }

        return Task.CompletedTask;
    }
}
