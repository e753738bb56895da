using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures what a node with a busy memory topic writes to disk, and whether its heap stays flat
/// while a reader has stopped and its peer restarts again and again.
/// </summary>
internal sealed class MemoryTopic : ICase
{
    /// <summary>A run that keeps what it should have dropped ends with a crash.</summary>
    private const string HeapLimit = "DOTNET_GCHeapHardLimit=0x6000000";

    private const int Samples = 10;

    /// <summary>The rest of the run shows that the logs of those restarts are forgotten.</summary>
    private const int SamplesWithRestarts = 5;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        await cluster.AddAsync(1, ["env", HeapLimit, .. Self.Command, MemoryWorker.Verb]);

        // The peer restarts within its process and so has no heap limit: a thread-local cache of
        // Akka.Remote keeps every terminated actor system, with about 1 MB each.
        await cluster.AddAsync(1, [.. Self.Command, MemoryWorker.Verb], _ => false);
        var (node, peer) = (cluster.Nodes[0], cluster.Nodes[1]);
        await PublishAsync(node, settings, settings.WarmUpSeconds);

        var idle = await MeasureDiskAsync(
            node,
            () => Task.Delay(TimeSpan.FromSeconds(settings.WarmUpSeconds), TimeProvider.System));
        var busy = await MeasureDiskAsync(
            node, () => PublishAsync(node, settings, settings.WarmUpSeconds));
        report.Add(new()
        {
            ["case"] = "memory",
            ["rate"] = settings.Rate,
            ["seconds"] = settings.WarmUpSeconds,
            ["idle_disk_bytes"] = idle,
            ["busy_disk_bytes"] = busy,
        });

        var start = TimeProvider.System.GetTimestamp();
        var restarts = 0;
        for (var sample = 1; sample <= Samples; sample++)
        {
            var publishing = PublishAsync(node, settings, settings.Seconds / Samples);
            var due = (settings.Count ?? 300) * Math.Min(sample, SamplesWithRestarts);
            for (; restarts < due / SamplesWithRestarts; restarts++)
            {
                await peer.AskAsync("close");
                await cluster.OpenAsync(peer, peer.Address);
                await peer.AskAsync("announce");
            }

            await publishing;
            var row = await node.AskAsync("measure");
            row["case"] = "memory";
            row["seconds"] = Math.Round(TimeProvider.System.GetElapsedTime(start).TotalSeconds);
            row["restarts"] = restarts;
            row["memory_bytes"] = Machine.MemoryBytes(node.Id);
            if (sample == Samples)
            {
                row["missed_by_stopped_reader"] = (long)(await node.AskAsync("resume"))["missed"]!;
            }

            report.Add(row);
        }
    }

    private static async Task<long> MeasureDiskAsync(NodeProcess node, Func<Task> work)
    {
        var before = Machine.DiskBytes(node.Id);
        await work();
        return Machine.DiskBytes(node.Id) - before;
    }

    private static Task<JsonObject> PublishAsync(
        NodeProcess node, Settings settings, double seconds) => node.AskAsync("publish", new()
        {
            ["phase"] = 0,
            ["publisher"] = 0,
            ["size"] = settings.Size,
            ["rate"] = settings.Rate,
            ["concurrency"] = 32,
            ["count"] = int.MaxValue,
            ["seconds"] = seconds,
        });
}
