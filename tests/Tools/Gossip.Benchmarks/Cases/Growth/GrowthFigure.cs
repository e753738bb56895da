using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Cases;

/// <summary>What one step of a run cost.</summary>
/// <param name="Step">Its name.</param>
/// <param name="Seconds">Its duration.</param>
/// <param name="CpuMilliseconds">The CPU time of the process.</param>
/// <param name="AllocatedBytes">The managed memory that it allocated.</param>
/// <param name="HeapBytes">The managed heap after it, less that before the run.</param>
internal sealed record StepCost(
    string Step, double Seconds, double CpuMilliseconds, double AllocatedBytes, double HeapBytes)
{
    public const string Idle = "idle";
}

/// <summary>One cost of a step with one thing, with N things and with ten times as many.</summary>
internal sealed record GrowthFigure(
    string Dimension, int Count, string Step, string Measure, double Fixed, double Small,
    double Large, double Noise)
{
    public const int RatioMax = 15;

    /// <summary>A node does its periodic work at least this often, and in bursts.</summary>
    private const double BurstSeconds = 1;

    private static readonly Measurement[] Measurements =
    [
        new("cpu_ms", cost => cost.CpuMilliseconds, Noise: 40, GrowsWithTime: true),
        new("allocated_bytes", cost => cost.AllocatedBytes, Noise: 1e6, GrowsWithTime: true),
        new("heap_bytes", cost => cost.HeapBytes, Noise: 2e6, GrowsWithTime: false),
    ];

    /// <summary>Whether the small cost cannot be told from noise.</summary>
    public bool IsBelowFloor => Small - Fixed < Floor;

    /// <summary>
    /// The floor replaces a smaller cost, so noise cannot inflate the ratio, and a large cost is
    /// still found.
    /// </summary>
    public double Ratio => Math.Max(0, Large - Fixed) / Math.Max(Floor, Small - Fixed);

    public bool GrowsTooFast => Ratio > RatioMax;

    /// <summary>The fixed cost varies too, and its error remains after the subtraction.</summary>
    private double Floor => Math.Max(Noise, Fixed / 2);

    /// <summary>
    /// A step that takes ten times as long also meets ten times the periodic work in each second,
    /// which would look like a square. The idle step judges that work, so the other steps of the
    /// large run are charged only as much for each second as those of the small run. A short step
    /// can still meet a whole burst, and a fifth of one as its floor keeps a linear cost below 15.
    /// </summary>
    public static List<GrowthFigure> Compare(
        string dimension, int count, StepCost[] one, StepCost[] small, StepCost[] large) =>
    [
        .. from step in one.Zip(small, large)
           from measure in Measurements
           let upkeep = measure.GrowsWithTime && step.First.Step != StepCost.Idle
               ? Math.Max(0, measure.IdleRateIn(large) - measure.IdleRateIn(small))
               : 0
           select new GrowthFigure(
               dimension, count, step.First.Step, measure.Name, measure.Of(step.First),
               measure.Of(step.Second), measure.Of(step.Third) - (upkeep * step.Third.Seconds),
               Math.Max(measure.Noise, upkeep * BurstSeconds / 5)),
    ];

    public JsonObject ToJson() => new()
    {
        ["case"] = "growth",
        ["dimension"] = Dimension,
        ["count"] = Count,
        ["step"] = Step,
        ["measure"] = Measure,
        ["fixed"] = Math.Round(Fixed),
        ["at_count"] = Math.Round(Small - Fixed),
        ["at_tenfold"] = Math.Round(Large - Fixed),
        ["ratio"] = Math.Round(Ratio, 1),
        ["below_floor"] = IsBelowFloor,
        ["grows_too_fast"] = GrowsTooFast,
    };

    public override string ToString() => FormattableString.Invariant(
        $"{Dimension}, {Step}, {Measure}: {Ratio:F1} times from {Count} to {10 * Count}");

    private sealed record Measurement(
        string Name, Func<StepCost, double> Of, double Noise, bool GrowsWithTime)
    {
        public double IdleRateIn(StepCost[] run) =>
            run.Where(cost => cost.Step == StepCost.Idle).Sum(cost => Of(cost) / cost.Seconds);
    }
}
