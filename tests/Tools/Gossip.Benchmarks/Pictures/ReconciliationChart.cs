using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Pictures;

/// <summary>What each method of reconciliation sends, by the number of logs that differ.</summary>
internal static class ReconciliationChart
{
    private static readonly Dictionary<string, string> Colours = new()
    {
        ["clock"] = "#d9730d",
        ["bloom"] = "#a371f7",
        ["merkle"] = "#2da44e",
        ["rateless"] = "#3b82f6",
    };

    /// <summary>
    /// Takes the figures of the largest topic, where up to a tenth of the logs differs: above,
    /// methods give up. Nothing when there are none.
    /// </summary>
    public static IEnumerable<Chart> Of(IEnumerable<JsonNode> figures) => figures
        .Where(f => (string?)f["elements"] == "logs" && (string?)f["pattern"] == "one-sided"
            && (int)f["elements_differing"]! <= (int)f["authors"]! / 10)
        .GroupBy(f => (int)f["authors"]!)
        .OrderByDescending(topic => topic.Key)
        .Take(1)
        .Select(topic => new Chart(
            $"Bytes to find the logs that differ, of {topic.Key:N0}", "logs that differ",
            Picture.Bytes, Curves(topic)));

    /// <summary>The bytes by the number of logs that differ, of each method and at least.</summary>
    private static Curve[] Curves(IEnumerable<JsonNode> figures) =>
    [
        .. figures.GroupBy(f => (string)f["method"]!).Select(method => new Curve(
            method.Key, Colours[method.Key], Points(method, "wire_bytes"))),
        new("minimum", Chart.Grey, Points(
            figures.DistinctBy(f => (int)f["differences"]!), "floor_bytes"))
        {
            IsDashed = true,
        },
    ];

    /// <summary>Several numbers of missing entries may make one log differ.</summary>
    private static (double X, double Y)[] Points(IEnumerable<JsonNode> figures, string name) =>
    [
        .. from figure in figures
           group (double)figure[name]! by (double)figure["elements_differing"]! into same
           orderby same.Key
           select (same.Key, same.Average()),
    ];
}
