using System.Text.Json.Nodes;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Pictures;

/// <summary>Draws the case compare: a row for each system, the medians of its runs as bars.
/// </summary>
internal static class ComparisonBars
{
    public const int Width = NameWidth + (3 * ColumnWidth);

    private const int NameWidth = 230;
    private const int ColumnWidth = 190;
    private const int BarWidth = 120;
    private const int RowHeight = 28;

    private static readonly (string Title, string Figure, Func<double, string> Show)[] Columns =
    [
        ("Messages a second, to all", "payloads_per_second", rate => $"{rate:N0}"),
        ("CPU for a delivery", "cpu_seconds_per_1000_deliveries", cpu => $"{cpu * 1000:F1} µs"),
        ("Median latency", "p50_ms", milliseconds => $"{milliseconds:F1} ms"),
    ];

    public static int HeightOf(int systems) => (systems + 1) * RowHeight + 10;

    public static IEnumerable<string> Draw(ILookup<string, JsonNode> systems)
    {
        foreach (var (row, runs) in systems.Index())
        {
            yield return Text(0, row + 1, ComparedSystem.Named(runs.Key).Title);
        }

        foreach (var (column, (title, figure, show)) in Columns.Index())
        {
            var left = NameWidth + (column * ColumnWidth);
            double[] medians = [.. systems.Select(runs => Median(runs, figure))];
            yield return Text(left, 0, title);
            foreach (var (row, value) in medians.Index())
            {
                var width = BarWidth * value / medians.Max();
                yield return $"""<rect x="{left}" y="{((row + 1) * RowHeight) + 7}" height="17" """
                    + $"""width="{width:F1}" fill="{(row == 0 ? "#3b82f6" : Chart.Grey)}"/>""";
                yield return Text(left + width + 6, row + 1, show(value));
            }
        }
    }

    private static double Median(IEnumerable<JsonNode> runs, string figure) =>
        runs.Select(run => (double)run[figure]!).Order().ElementAt(runs.Count() / 2);

    private static string Text(double left, int row, string text) =>
        $"""<text x="{left:F1}" y="{(row * RowHeight) + 20}">{text}</text>""";
}
