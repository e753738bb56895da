using System.Diagnostics;

namespace Gossip.Benchmarks.Cluster;

/// <summary>Measures what instances ask of their shared database.</summary>
internal static class IdleStatements
{
    /// <summary>Counts the round trips of all instances in this process, for each second.
    /// </summary>
    public static async Task<double> CountAsync(Settings settings)
    {
        await Task.Delay(TimeSpan.FromSeconds(settings.WarmUpSeconds), TimeProvider.System);
        var count = 0;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = _ => Interlocked.Increment(ref count),
        };
        ActivitySource.AddActivityListener(listener);
        var watch = Stopwatch.StartNew();
        var period = TimeSpan.FromSeconds(settings.Seconds * settings.Repetitions);
        await Task.Delay(period, TimeProvider.System);
        return count / watch.Elapsed.TotalSeconds;
    }
}
