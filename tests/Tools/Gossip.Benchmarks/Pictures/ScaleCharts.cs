using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Pictures;

/// <summary>What a node pays, and how long an entry takes, by the number of nodes.</summary>
internal static class ScaleCharts
{
    private const string Blue = "#3b82f6";
    private const string Orange = "#d9730d";

    /// <summary>Nothing when these are no figures of the case scale.</summary>
    public static IEnumerable<Chart> Of(IReadOnlyList<JsonNode> figures)
    {
        var sizes = figures.Where(f => (string?)f["case"] == "scale").ToArray();
        return sizes.Length == 0
            ? []
            :
            [
                Of("Until a node has an entry", ms => $"{ms:N0} ms",
                    ("99 %", Orange, "p99_ms"), ("half", Blue, "p50_ms")),
                Of("Copies that a node gets of an entry", copies => $"{copies:N0}",
                    ("first", Orange, "first_copies_mean"), ("later", Blue, "copies_mean")),
                Of("Traffic of an idle node, a second", Picture.Bytes,
                    ("", Blue, "idle_bytes_per_second")),
                Of("Memory of its protocol state", Picture.Bytes,
                    ("", Blue, "memory_bytes_per_node")),
            ];

        Chart Of(
            string title, Func<double, string> show,
            params (string Name, string Colour, string Figure)[] curves) => new(
                title, "nodes", show,
                [
                    .. curves.Select(curve => new Curve(curve.Name, curve.Colour,
                    [
                        .. sizes.Select(f => ((double)f["nodes"]!, (double)f[curve.Figure]!)),
                    ])),
                ])
            {
                Width = 380,
                Height = 240,
                NameWidth = 60,
            };
    }
}
