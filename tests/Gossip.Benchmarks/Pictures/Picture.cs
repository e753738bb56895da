using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Pictures;

/// <summary>Draws the figures of a case as an SVG.</summary>
internal static class Picture
{
    public const string Verb = "picture";

    private static readonly string[] Units = ["B", "kB", "MB", "GB"];

    /// <summary>Reads the JSON lines of the cases compare, reconcile or scale.</summary>
    public static int Draw(TextReader lines, TextWriter output)
    {
        var figures = new List<JsonNode>();
        while (lines.ReadLine() is { } line)
        {
            figures.Add(JsonNode.Parse(line)!);
        }

        var systems = figures.Where(f => (string?)f["case"] == "compare")
            .ToLookup(f => (string)f["system"]!);
        if (systems.Count > 0)
        {
            output.WriteLine(Svg(
                ComparisonBars.Width, ComparisonBars.HeightOf(systems.Count),
                "Rate, CPU and latency beside other systems", ComparisonBars.Draw(systems)));
            return 0;
        }

        Chart[] charts = [.. ReconciliationChart.Of(figures), .. ScaleCharts.Of(figures)];
        if (charts.Length == 0)
        {
            Console.Error.WriteLine("Expected the JSON lines of compare, reconcile or scale.");
            return 2;
        }

        output.WriteLine(Draw(charts));
        return 0;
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
        + $"\n{string.Join('\n', shapes)}\n</svg>";
}
