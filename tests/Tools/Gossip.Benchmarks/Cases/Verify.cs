using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>How long does a node take to verify all that it has stored?</summary>
internal sealed class Verify : ICase
{
    private const int Entries = 1_000_000;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = await NodeCluster.StartAsync(settings with { Nodes = 1 });
        await cluster.EndAsync(0, isKilled: false);
        await StoreFiller.FillAsync(
            cluster.Nodes[0].Directory, settings.Count ?? Entries, settings.Size);
        var node = await cluster.RestartAsync(0, 0);
        var memory = Machine.MemoryBytesMax(node.Id);
        var usage = new Usage([node.Id], TimeProvider.System);
        var found = await node.AskAsync("verify");
        var taken = usage.Stop();
        report.Add(new()
        {
            ["case"] = "verify",
            ["entries"] = found["entries"]!.GetValue<long>(),
            ["damaged"] = found["damaged"]!.GetValue<long>(),
            ["seconds"] = Math.Round(taken.Seconds, 3),
            ["cpu_seconds"] = Math.Round(taken.CpuSeconds, 3),
            ["memory_bytes_max"] = Machine.MemoryBytesMax(node.Id),
            ["memory_bytes_max_before"] = memory,
        });
    }
}
