using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>Resets a timer for each sensor every ten seconds, and follows the size of the store.
/// </summary>
internal sealed class Watchdog : ICase
{
    private const int RoundsPerRow = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    public async Task RunAsync(Settings settings, Report report)
    {
        var sensors = settings.Count ?? 10_000;
        var folder = Path.Combine(settings.Directory, Path.GetRandomFileName());
        await using (var node = await GossipNode.StartAsync(
            new() { Listen = null, Cluster = false, DataDirectory = folder },
            NullLoggerFactory.Instance, TimeProvider.System))
        {
            var rounds = (int)Math.Ceiling(settings.Seconds / Interval.TotalSeconds);
            for (var round = 1; round <= rounds; round++)
            {
                var next = Task.Delay(round < rounds ? Interval : default, TimeProvider.System);
                var cpuSeconds = Machine.CpuSeconds(Environment.ProcessId);
                await Parallel.ForAsync(
                    0, sensors, new ParallelOptions { MaxDegreeOfParallelism = 32 },
                    async (sensor, stop) => await node.PublishAsync(
                        "silences", $"{sensor}",
                        new() { Delay = 6 * Interval, DelayKey = $"{sensor}" }, stop));
                await next;
                cpuSeconds = Machine.CpuSeconds(Environment.ProcessId) - cpuSeconds;
                if (round % RoundsPerRow == 0 || round == rounds)
                {
                    report.Add(new()
                    {
                        ["case"] = "watchdog",
                        ["resets"] = round * sensors,
                        ["cpu_us_per_reset"] = Math.Round(1e6 * cpuSeconds / sensors),
                        ["disk_bytes"] = new DirectoryInfo(folder)
                            .GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length),
                        ["heap_bytes"] = GC.GetTotalMemory(forceFullCollection: true),
                    });
                }
            }
        }

        Directory.Delete(folder, recursive: true);
    }
}
