using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.Benchmarks.Cases;

/// <summary>What entities of one event each add to a start, and what waking one takes.</summary>
internal static class SleepingEntities
{
    private const int Count = 1_000_000;
    private const int Woken = 5000;

    public static async Task MeasureAsync(
        Func<Task<GossipNode>> start, Settings settings, Report report)
    {
        var count = settings.Count ?? Count;
        var emptySeconds = await RunAsync(start, async tallies =>
        {
            foreach (var ids in Enumerable.Range(0, count).Chunk(1000))
            {
                await Task.WhenAll(ids.Select(id => tallies.AskAsync<long>($"{id}", 1, default)));
            }
        });
        var (wakes, bytes) = (new double[Math.Min(Woken, count)], 0L);
        var seconds = await RunAsync(start, async tallies =>
        {
            bytes = -GC.GetTotalMemory(forceFullCollection: true);
            for (var i = 0; i < wakes.Length; i++)
            {
                var asked = Stopwatch.GetTimestamp();
                await tallies.AskAsync<long>($"{count / wakes.Length * i}", 0, default);
                wakes[i] = Stopwatch.GetElapsedTime(asked).TotalMilliseconds;
            }

            bytes += GC.GetTotalMemory(forceFullCollection: true);
        });
        report.Add(new()
        {
            ["case"] = "entities",
            ["of"] = "sleeping",
            ["entities"] = count,
            ["start_seconds"] = seconds,
            ["empty_start_seconds"] = emptySeconds,
            ["wake_ms"] = Cluster.Load.Percentile([.. wakes.Order()], 0.5),
            ["wake_p99_ms"] = Cluster.Load.Percentile([.. wakes.Order()], 0.99),
            ["memory_bytes_per_live_entity"] = bytes / wakes.Length,
        });
    }

    /// <summary>Runs a node for some work; returns the seconds until its first answer.</summary>
    private static async Task<double> RunAsync(
        Func<Task<GossipNode>> start, Func<IReplicatedEntities<Tally>, Task> work)
    {
        var begun = Stopwatch.GetTimestamp();
        await using var node = await start();
        var tallies = await node.AttachEntitiesAsync(new("sleeping"), new Tally(), default);
        await tallies.AskAsync<long>("first", 0, default);
        var seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds;
        await work(tallies);
        return Math.Round(seconds, 3);
    }
}
