using System.Text.Json.Nodes;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Pictures;

/// <summary>
/// Draws the case compare: a panel for each number of callers, with a row for each system and the
/// medians of its runs as bars.
/// </summary>
internal sealed class ComparisonBars(IEnumerable<JsonNode> figures)
{
    public const int Width = NameWidth + (4 * ColumnWidth);

    private const int NameWidth = 280;
    private const int ColumnWidth = 190;
    private const int BarWidth = 120;
    private const int RowHeight = 21;
    private const int PanelGap = 14;

    private static readonly (string Title, string Figure, Func<double, string> Show)[] Columns =
    [
        ("Messages a second", "payloads_per_second", rate => $"{rate:N0}"),
        ("CPU for a delivery", "cpu_seconds_per_1000_deliveries",
            cpu => cpu < 0.1 ? $"{cpu * 1000:F1} µs" : $"{cpu * 1000:N0} µs"),
        ("Median latency", "p50_ms", milliseconds => $"{milliseconds:F1} ms"),
        ("99th percentile", "p99_ms", milliseconds => $"{milliseconds:F1} ms"),
    ];

    private readonly (int Callers, ILookup<string, JsonNode> Systems)[] _panels =
    [
        .. figures.GroupBy(row => (int)row["callers"]!)
            .Select(panel => (panel.Key, panel.ToLookup(row => (string)row["system"]!))),
    ];

    public int Height => _panels.Sum(panel => HeightOf(panel.Systems));

    public IEnumerable<string> Draw()
    {
        var top = 0;
        foreach (var (callers, systems) in _panels)
        {
            var title = callers == 1 ? "1 caller" : $"{callers:N0} callers";
            yield return $"""<g transform="translate(0 {top})">""";
            yield return $"""<text x="0" y="16" font-weight="bold">{title}</text>""";
            foreach (var shape in Draw(systems))
            {
                yield return shape;
            }

            yield return "</g>";
            top += HeightOf(systems);
        }
    }

    private static int HeightOf(ILookup<string, JsonNode> systems) =>
        ((systems.Count + 1) * RowHeight) + PanelGap;

    private static IEnumerable<string> Draw(ILookup<string, JsonNode> systems)
    {
        foreach (var (row, runs) in systems.Index())
        {
            yield return Text(0, row + 1, ComparedSystem.Named(runs.Key).Title);
        }

        foreach (var (column, (title, figure, show)) in Columns.Index())
        {
            var left = NameWidth + (column * ColumnWidth);
            var longest = systems.Max(runs => Median(runs, figure));
            yield return Text(left, 0, title);
            foreach (var (row, runs) in systems.Index())
            {
                var value = Median(runs, figure);
                var width = BarWidth * value / longest;
                var color = ComparedSystem.Named(runs.Key).IsGossip ? "#3b82f6" : Chart.Grey;
                yield return $"""<rect x="{left}" y="{((row + 1) * RowHeight) + 4}" height="15" """
                    + $"""width="{width:F1}" fill="{color}"/>""";
                yield return Text(left + width + 6, row + 1, show(value));
            }
        }
    }

    private static double Median(IEnumerable<JsonNode> runs, string figure) =>
        runs.Select(run => (double)run[figure]!).Order().ElementAt(runs.Count() / 2);

    private static string Text(double left, int row, string text) =>
        $"""<text x="{left:F1}" y="{(row * RowHeight) + 16}">{text}</text>""";
}
