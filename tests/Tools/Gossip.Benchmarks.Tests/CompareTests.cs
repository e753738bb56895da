using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cases;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Tests;

/// <summary>Tests the rules of a comparison without the servers of other systems.</summary>
[Slow]
public sealed class CompareTests
{
    [Theory]
    [InlineData("", "gossip")]
    [InlineData("rabbitmq", "gossip-peer-single rabbitmq")]
    [InlineData("wolverine gossip-postgres", "gossip-seats wolverine gossip-postgres")]
    [InlineData("redis gossip", "gossip redis")]
    [InlineData("nats rabbitmq", "gossip gossip-peer-single nats rabbitmq")]
    public void Each_system_runs_beside_the_variant_of_Gossip_with_the_same_subscribers(
        string against, string expected)
    {
        var systems = ComparedSystem.WithReferences(
            against.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal(expected.Split(' '), systems.Select(system => system.Name));
    }

    [Fact]
    public void Ratios_divide_the_figures_of_Gossip_by_those_of_the_row_with_as_many_callers()
    {
        var row = Row("rabbitmq", 32, 4000, 2);

        Compare.AddRatios(row, [Row("ours", 1, 500, 4), Row("ours", 32, 12_000, 1)]);

        Assert.Equal(
            ("ours", 3, 0.5),
            ((string)row["reference"]!, (double)row["ratio"]!, (double)row["p50_ratio"]!));
        Assert.Equal(0.25, (double)row["p99_ratio"]!);

        static JsonObject Row(string system, int callers, double rate, double median) => new()
        {
            ["system"] = system,
            ["callers"] = callers,
            ["payloads_per_second"] = rate,
            ["p50_ms"] = median,
            ["p99_ms"] = median * median,
        };
    }

    [Fact]
    public async Task One_of_three_nodes_subscribes_in_the_chosen_rows()
    {
        var rows = await CompareAsync("--only", "4,1");

        Assert.Equal([1, 4], rows.Select(row => (int)row["callers"]!));
        Assert.All(rows, row => Assert.Equal(
            (3, 1, 0), ((int)row["nodes"]!, (int)row["subscribers"]!, (int)row["lost"]!)));
    }

    /// <summary>A slower machine only lowers the rate, so the bound holds on any.</summary>
    [ShellFact("grep -q user_notif /proc/sys/kernel/seccomp/actions_avail")]
    public async Task A_single_caller_is_no_faster_than_the_delayed_flushes()
    {
        var row = Assert.Single(await CompareAsync("--only", "1", "--flush-delay", "100"));

        Assert.Equal(100, (int)row["flush_delay_ms"]!);
        Assert.InRange((int)row["payloads_per_second"]!, 1, 10);
    }

    [ShellFact("test -d /proc/self/fdinfo")]
    public void A_flush_delay_is_refused_for_a_process_with_synchronous_writes()
    {
        using var file = File.Create(
            Path.GetTempFileName(), 1, FileOptions.WriteThrough | FileOptions.DeleteOnClose);

        FlushDelay.CheckReaches([Environment.ProcessId], TimeSpan.Zero);
        Assert.Throws<BenchmarkException>(
            () => FlushDelay.CheckReaches([Environment.ProcessId], TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData("--only many", "numbers of callers")]
    [InlineData("--flush-delay -1", "negative")]
    [InlineData("--publishers 2", "--publishers 1")]
    public async Task An_impossible_comparison_is_refused(string arguments, string hint)
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            ["compare", "--against", "gossip-peer-single", .. arguments.Split(' ')]);

        Assert.Equal((1, ""), (code, output));
        Assert.Contains(hint, error, StringComparison.Ordinal);
    }

    private static async Task<JsonNode[]> CompareAsync(params string[] arguments)
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
        [
            "compare", "--against", "gossip-peer-single", "--count", "50", "--seconds", "0.3",
            "--warm-up", "0", "--json", .. arguments,
        ]);
        Assert.True(code == 0, error);
        return [.. BenchmarkProcess.Figures(output).Select(row => JsonNode.Parse($"{row}")!)];
    }
}
