using System.Text.Json;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures what N and ten times N of each thing cost, and fails if a cost grows too fast.
/// </summary>
internal sealed class Growth : ICase
{
    /// <summary>
    /// Without tiers, each method is compiled once, during the warm-up. With them, the large run
    /// would have faster code than the small one, which hides growth.
    /// </summary>
    private static readonly string[] WorkerCommand =
        ["env", "DOTNET_TieredCompilation=0", .. Self.Command, GrowthWorker.Verb];

    public async Task RunAsync(Settings settings, Report report)
    {
        var dimensions = Dimension.Select(settings.Only);
        if (settings.Count < 2)
        {
            throw new BenchmarkException("--count must be at least 2.");
        }

        using var cluster = new NodeCluster(settings);
        var worker = cluster.Launch(WorkerCommand);
        List<GrowthFigure> figures = [];
        foreach (var dimension in dimensions)
        {
            var judged = await JudgeAsync(
                dimension.Name, settings.Count ?? dimension.Count, settings.Repetitions,
                count => MeasureAsync(worker, dimension, count, settings.Seconds));
            judged.ForEach(figure => report.Add(figure.ToJson()));
            figures.AddRange(judged);
        }

        ThrowIfAnyGrowsTooFast(figures);
    }

    /// <summary>
    /// Repeats the measurement while a figure grows too fast, and keeps each figure's lowest ratio.
    /// Noise seldom strikes the same figure twice, whereas real growth appears every time.
    /// </summary>
    internal static async Task<List<GrowthFigure>> JudgeAsync(
        string dimension, int count, int repeats, Func<int, Task<StepCost[]>> measure)
    {
        // This run only lets the runtime compile the code.
        await measure(count);
        var figures = await CompareAsync();
        for (var i = 0; i < repeats && figures.Exists(figure => figure.GrowsTooFast); i++)
        {
            figures = [.. figures.Zip(await CompareAsync(), (a, b) => a.Ratio <= b.Ratio ? a : b)];
        }

        return figures;

        async Task<List<GrowthFigure>> CompareAsync() => GrowthFigure.Compare(
            dimension, count, await measure(1), await measure(count), await measure(10 * count));
    }

    internal static void ThrowIfAnyGrowsTooFast(List<GrowthFigure> figures)
    {
        if (figures.FindAll(figure => figure.GrowsTooFast) is [_, ..] growing)
        {
            throw new BenchmarkException(
                $"Ten times the work cost more than {GrowthFigure.RatioMax} times as much:\n"
                + string.Join('\n', growing));
        }
    }

    private static async Task<StepCost[]> MeasureAsync(
        NodeProcess worker, Dimension dimension, int count, double idleSeconds)
    {
        var answer = await worker.AskAsync(dimension.Name, new()
        {
            ["directory"] = worker.Directory,
            ["count"] = count,
            ["seconds"] = idleSeconds,
        });
        return answer["costs"].Deserialize<StepCost[]>()!;
    }
}
