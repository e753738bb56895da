using Gossip.Benchmarks.Cases;
using Gossip.Benchmarks.Cluster;
using Gossip.Tests;

namespace Gossip.Benchmarks.Tests;

/// <summary>How the growth benchmark judges. The costs here are formulas, not measurements.
/// </summary>
[Slow]
public sealed class GrowthTests
{
    private const int Count = 100;

    [Fact]
    public async Task A_linear_cost_passes()
    {
        var figure = await JudgeCpuAsync(n => 100 + (2.0 * n));

        Assert.InRange(figure.Ratio, 10, 10.2);
        Assert.False(figure.IsBelowFloor);
        Growth.ThrowIfAnyGrowsTooFast([figure]);
    }

    [Fact]
    public async Task A_fixed_cost_does_not_hide_a_square()
    {
        var figure = await JudgeCpuAsync(n => 400 + (2.0 * n) + (0.002 * n * n));

        var error = Assert.Throws<BenchmarkException>(
            () => Growth.ThrowIfAnyGrowsTooFast([figure]));
        Assert.EndsWith("things, use, cpu_ms: 18.3 times from 100 to 1000", error.Message);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(1000, true)]
    public async Task A_cost_within_the_noise_is_replaced_by_the_floor(double large, bool isAlarm)
    {
        var figure = await JudgeCpuAsync(n => n switch { 1 => 5, Count => 6, _ => large });

        Assert.Equal((true, isAlarm), (figure.IsBelowFloor, figure.GrowsTooFast));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task An_alarm_must_repeat(int slowRuns, bool isAlarm)
    {
        var figure = await JudgeCpuAsync(n => n > Count && slowRuns-- > 0 ? 5.0 * n : n);

        Assert.Equal(isAlarm, figure.GrowsTooFast);
    }

    [Fact]
    public async Task Periodic_work_during_a_longer_step_is_no_square()
    {
        var figures = await JudgeAsync(n =>
        {
            var (seconds, upkeep) = (n / 100.0, n / 2.0);
            return
            [
                new("use", seconds, n + (upkeep * seconds), 0, 0),
                new(StepCost.Idle, 2, upkeep * 2, 0, 0),
            ];
        });

        Assert.DoesNotContain(figures, figure => figure.GrowsTooFast);
    }

    [Fact]
    public async Task Memory_is_judged_too()
    {
        var figures = await JudgeAsync(n => [new(StepCost.Idle, 1, n, 1e3 * n * n, 1e3 * n * n)]);

        Assert.Equal(
            ["allocated_bytes", "heap_bytes"],
            figures.Where(figure => figure.GrowsTooFast).Select(figure => figure.Measure));
    }

    [Fact]
    public void An_unknown_dimension_is_named_with_the_known_ones()
    {
        var error = Assert.Throws<BenchmarkException>(() => Dimension.Select(["keys", "kyes"]));

        Assert.Contains("'kyes'. The dimensions are: topics, groups,", error.Message);
    }

    private static Task<List<GrowthFigure>> JudgeAsync(Func<int, StepCost[]> costs) =>
        Growth.JudgeAsync("things", Count, repeats: 1, n => Task.FromResult(costs(n)));

    private static async Task<GrowthFigure> JudgeCpuAsync(Func<int, double> cost) =>
        (await JudgeAsync(n => [new("use", 1, cost(n), 0, 0)]))[0];
}
