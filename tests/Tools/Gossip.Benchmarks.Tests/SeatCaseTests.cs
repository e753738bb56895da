using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Tests;

/// <summary>Runs the cases that need PostgreSQL, with little work.</summary>
[Slow]
[Row("G43")]
public sealed class SeatCaseTests
{
    [PostgresTheory]
    [InlineData("deployments --count 12 --nodes 2", "seats", 2)]
    [InlineData("first-message --count 1", "first_message_p99_seconds", 1)]
    [InlineData("seat-keys --only rates", "per_second", 7)]
    [InlineData("seat-link --count 3", "request_p50_ms request_p99_ms", 2)]
    [InlineData("seat-start --count 10", "ratio seat_p99_seconds", 2)]
    [InlineData("compare --against wolverine --only 4 --count 20 --rate 20", "p50_ms", 2)]
    public async Task A_case_prints_its_figures(string arguments, string fields, int rows)
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            [.. arguments.Split(' '), "--seconds", "0.3", "--warm-up", "0", "--json"]);

        Assert.True(code == 0, error);
        var figures = BenchmarkProcess.Figures(output);
        Assert.All(fields.Split(' '), field =>
            Assert.Equal(rows, figures.Count(row => row.GetProperty(field).GetDouble() > 0)));
    }
}
