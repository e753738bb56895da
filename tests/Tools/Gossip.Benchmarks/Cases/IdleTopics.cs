using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures the memory and the CPU time of a node with many unused topics.</summary>
internal sealed class IdleTopics : ICase
{
    /// <summary>Long enough for every periodic job to have run.</summary>
    private const double SettleSeconds = 15;

    private static readonly (string Kind, Func<GossipNode, string, Task> Use)[] Kinds =
    [
        ("plain", (_, _) => Task.CompletedTask),
        ("latest", (node, topic) =>
            node.OpenLatestAsync(topic, new() { AllowMessagesWithoutKey = true })),
        ("group", (node, topic) => node.Groups.JoinAsync<string>(
            topic, "idle", (_, _) => Task.CompletedTask, new() { MaxConcurrency = 1 })),
    ];

    public async Task RunAsync(Settings settings, Report report)
    {
        var topics = settings.Count ?? 1000;
        foreach (var (kind, use) in Kinds)
        {
            await using var node = await GossipNode.StartAsync(
                new() { Listen = null, Cluster = false, AllowInMemory = true },
                NullLoggerFactory.Instance,
                TimeProvider.System);
            var empty = GC.GetTotalMemory(forceFullCollection: true);
            foreach (var topic in Enumerable.Range(0, topics).Select(number => $"topic-{number}"))
            {
                await node.PublishAsync(topic, "first");
                await use(node, topic);
            }

            await WaitAsync(settings.WarmUp ?? SettleSeconds);
            var cpuSeconds = Machine.CpuSeconds(Environment.ProcessId);
            await WaitAsync(settings.Seconds);
            cpuSeconds = Machine.CpuSeconds(Environment.ProcessId) - cpuSeconds;
            report.Add(new()
            {
                ["case"] = "idle-topics",
                ["kind"] = kind,
                ["topics"] = topics,
                ["heap_bytes_per_topic"] = (GC.GetTotalMemory(true) - empty) / topics,
                ["cpu_percent"] = Math.Round(100 * cpuSeconds / settings.Seconds, 2),
            });
        }
    }

    private static Task WaitAsync(double seconds) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);
}
