using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Pictures;

/// <summary>Draws the figures of a case as an SVG.</summary>
internal static class Picture
{
    public static readonly string[] Cases = ["compare", "reconcile", "scale"];

    private static readonly string[] Units = ["B", "kB", "MB", "GB"];

    /// <summary>Draws the lines that one of the <see cref="Cases"/> has reported.</summary>
    public static string Of(IEnumerable<JsonObject> lines)
    {
        // Parsed numbers convert to any type; those in memory only to their own.
        List<JsonNode> figures = [.. lines.Select(line => JsonNode.Parse(line.ToJsonString())!)];
        var bars = new ComparisonBars(figures.Where(f => (string?)f["case"] == "compare"));
        return bars.Height > 0
            ? Svg(
                ComparisonBars.Width, bars.Height, "Rate, CPU and latency beside other systems",
                bars.Draw())
            : Draw([.. ReconciliationChart.Of(figures), .. ScaleCharts.Of(figures)]);
    }

    public static string Bytes(double bytes)
    {
        var unit = (int)(Math.Log10(bytes) / 3);
        return $"{bytes / Math.Pow(1000, unit):F0} {Units[unit]}";
    }

    /// <summary>Two charts beside each other, unless there is one.</summary>
    private static string Draw(Chart[] charts)
    {
        var columns = Math.Min(2, charts.Length);
        var (width, height) = (charts[0].Width, charts[0].Height);
        var rows = (charts.Length + columns - 1) / columns;
        return Svg(
            columns * width, rows * height, string.Join("; ", charts.Select(c => c.Title)),
            charts.Index().SelectMany(chart => chart.Index == 0
                ? chart.Item.Draw()
                :
                [
                    $"""<g transform="translate({chart.Index % columns * width} """
                        + $"""{chart.Index / columns * height})">""",
                    .. chart.Item.Draw(),
                    "</g>",
                ]));
    }

    private static string Svg(int width, int height, string label, IEnumerable<string> shapes) =>
        $"""<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" """
        + $"""font-family="system-ui, sans-serif" font-size="13" fill="{Chart.Grey}" """
        + $"""role="img" aria-label="{label}">"""
        + $"\n{string.Join('\n', shapes)}\n</svg>\n";
}
