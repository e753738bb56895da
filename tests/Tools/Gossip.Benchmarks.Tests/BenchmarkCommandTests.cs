using System.Text.Json.Nodes;
using System.Xml.Linq;
using Gossip.Benchmarks.Pictures;
using Gossip.Tests;

namespace Gossip.Benchmarks.Tests;

/// <summary>What the command takes and draws. Runs beside the cases.</summary>
[Slow]
public sealed class BenchmarkCommandTests
{
    private static readonly string[] Methods = ["clock", "bloom", "merkle", "rateless"];

    [Fact]
    public async Task Payloads_published_one_by_one_share_no_entry()
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            "catch-up", "--count", "20", "--one-by-one", "--nodes", "2", "--warm-up", "0",
            "--json");

        Assert.True(code == 0, error);
        var figures = Assert.Single(BenchmarkProcess.Figures(output));
        Assert.Equal(20, figures.GetProperty("entries").GetInt64());
    }

    [Fact]
    public void The_picture_has_a_line_for_each_method()
    {
        var lines =
            from method in Methods
            from differing in Enumerable.Range(1, 100)
            select new JsonObject
            {
                ["method"] = method,
                ["elements"] = "logs",
                ["pattern"] = "one-sided",
                ["authors"] = 1000,
                ["differences"] = 10 * differing,
                ["elements_differing"] = differing,
                ["wire_bytes"] = 5000,
                ["floor_bytes"] = 200,
            };
        var texts = XDocument.Parse(Picture.Of(lines)).Descendants()
            .Where(e => e.Name.LocalName == "text").Select(e => e.Value).ToArray();
        Assert.Empty(Methods.Append("minimum").Append("10 kB").Except(texts));
    }

    [Fact]
    public void The_picture_of_a_comparison_shows_the_median_of_each_system_and_row()
    {
        var picture = Picture.Of("3917".Select(digit => new JsonObject
        {
            ["case"] = "compare",
            ["system"] = "nats",
            ["callers"] = digit == '7' ? 32 : 1,
            ["payloads_per_second"] = (digit - '0') * 1000,
            ["cpu_seconds_per_1000_deliveries"] = 0.004,
            ["p50_ms"] = 1,
            ["p99_ms"] = 6,
        }));
        Assert.Matches(
            "1 caller.*NATS core.*3,000.*4.0 µs.*1.0 ms.*6.0 ms.*32 callers.*NATS core.*7,000",
            XDocument.Parse(picture).Root!.Value);
    }

    /// <summary>With as many nodes as are simulated in a moment.</summary>
    [Fact]
    public async Task The_picture_of_scale_has_a_chart_for_each_cost()
    {
        var file = Path.GetTempFileName();
        var (code, _, error) =
            await BenchmarkProcess.RunAsync("scale", "--nodes", "8", "--picture", file);
        var picture = await File.ReadAllTextAsync(file);
        File.Delete(file);

        Assert.True(code == 0, error);
        var svg = XDocument.Parse(picture).Root!;
        Assert.Equal(3, svg.Elements().Count(element => element.Name.LocalName == "g"));
        Assert.Contains("Memory of its protocol state", svg.Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("warp", "throughput")]
    [InlineData("idle --picture a.svg", "compare")]
    [InlineData("compare --picture no/such/folder.svg", "folder")]
    public async Task What_cannot_be_done_is_a_usage_error(string arguments, string hint)
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(arguments.Split(' '));

        Assert.Equal((2, ""), (code, output));
        Assert.Contains(hint, error, StringComparison.Ordinal);
    }
}
