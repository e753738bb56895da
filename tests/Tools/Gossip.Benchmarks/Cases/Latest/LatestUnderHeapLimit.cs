using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Fills latest values under the heap limit of a container with 1 GiB, and opens stores that were
/// filled without it. Each run ends with a restart, a deletion and a snapshot.
/// </summary>
internal sealed class LatestUnderHeapLimit : ICase
{
    private const ulong HeapLimit = 768 << 20;
    private const int LargeBytes = 200_000;

    /// <summary>Several topics together can exceed the limit of one.</summary>
    private static readonly string[] Topics = ["a", "b", "c"];

    public async Task RunAsync(Settings settings, Report report)
    {
        var (small, large) = (settings.Count ?? 900_000, settings.Count ?? 3750);
        (string Name, bool IsLimited, IEnumerable<LatestWrite[]> Batches)[] runs =
        [
            ("small keys", true, Small(small)),
            ("growing values", true, Small(large).Concat(Large(large))),
            ("store of small keys", false, Small(small)),
            ("store of large values", false, Large(large)),
        ];
        foreach (var (name, isLimited, batches) in runs)
        {
            var folder = Path.Combine(settings.Directory, Path.GetRandomFileName());
            var isRefused = await FillAsync(folder, isLimited, batches);
            LimitHeap(HeapLimit);
            var start = TimeProvider.System.GetTimestamp();
            await using (var node = await StartAsync(folder))
            {
                var topics = await OpenAsync(node);
                var seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
                await topics[0].DeleteAsync(NameOf(0));
                await topics[0].SnapshotAsync();
                report.Add(new()
                {
                    ["case"] = "latest-memory",
                    ["run"] = name,
                    ["refused"] = isRefused,
                    ["keys"] = node.LatestTopics.Sum(topic => topic.Keys),
                    ["counted_bytes"] = node.LatestTopics.Sum(topic => topic.MemoryBytes),
                    ["heap_bytes"] = GC.GetTotalMemory(forceFullCollection: true),
                    ["start_seconds"] = Math.Round(seconds, 1),
                });
            }

            Directory.Delete(folder, recursive: true);
        }
    }

    private static string NameOf(int number) => $"sensors/{number:D7}/temperature";

    /// <summary>Each has the headers of a retained MQTT message.</summary>
    private static IEnumerable<LatestWrite[]> Small(int count) => Enumerable.Range(0, count)
        .Select(number => LatestWrite.Put(NameOf(number), OutgoingMessage.Of(new byte[17]) with
        {
            Subject = NameOf(number).Replace('/', '.'),
            PartitionKey = NameOf(number),
            Headers = new Dictionary<string, string>
            {
                ["mqtt-qos"] = "1",
                ["mqtt-client"] = "gateway",
                ["mqtt-connection"] = "1798600000000",
            },
        }))
        .Chunk(Math.Min(count / 3, 1000));

    private static IEnumerable<LatestWrite[]> Large(int count) => Enumerable.Range(0, count)
        .Select(number => LatestWrite.Put(NameOf(number), new byte[LargeBytes])).Chunk(4);

    /// <summary>Returns whether the node has refused a write.</summary>
    private static async Task<bool> FillAsync(
        string folder, bool isLimited, IEnumerable<LatestWrite[]> batches)
    {
        LimitHeap(isLimited ? HeapLimit : 10 * HeapLimit);
        await using var node = await StartAsync(folder);
        var topics = await OpenAsync(node);
        try
        {
            foreach (var (index, batch) in batches.Index())
            {
                await topics[isLimited ? 0 : index % topics.Length].WriteAsync(batch);
            }

            return false;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.LatestFull)
        {
            await topics[0].SnapshotAsync();
            return true;
        }
    }

    private static void LimitHeap(ulong bytes)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        AppContext.SetData("GCHeapHardLimit", bytes);
        GC.RefreshMemoryLimit();
    }

    private static Task<ILatestValues<ReadOnlyMemory<byte>>[]> OpenAsync(GossipNode node) =>
        Task.WhenAll(Topics.Select(topic => node.OpenLatestAsync(topic)));

    private static Task<GossipNode> StartAsync(string folder) => GossipNode.StartAsync(
        new() { Listen = null, Cluster = false, DataDirectory = folder },
        NullLoggerFactory.Instance, TimeProvider.System);
}
