using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Finds and erases keys with the same number of messages in a topic, and in one that is ten times
/// as large. Each entry has the messages of a hundred customers.
/// </summary>
internal sealed class KeyErasures : ICase
{
    private const int PerEntry = 100;
    private const int PerKey = 50;
    private const int Keys = 9;

    public async Task RunAsync(Settings settings, Report report)
    {
        var most = Math.Max(10 * PerKey * PerEntry, settings.Count ?? 1_000_000);
        await MeasureAsync(settings, PerKey * PerEntry);
        var (small, large) =
            (await MeasureAsync(settings, most / 10), await MeasureAsync(settings, most));
        foreach (var cost in new[] { small, large })
        {
            report.Add(new()
            {
                ["case"] = "erase-key",
                ["messages"] = cost.Messages,
                ["publish_ms"] = Math.Round(cost.Publish),
                ["index_ms"] = Math.Round(cost.Index),
                ["find_ms"] = Math.Round(cost.Find, 1),
                ["erase_ms"] = Math.Round(cost.Erase, 1),
                ["ratio"] = Math.Round(cost.Erase / small.Erase, 2),
            });
        }
    }

    private static async Task<Cost> MeasureAsync(Settings settings, int messages)
    {
        var folder = Directory.CreateDirectory(
            Path.Combine(settings.Directory, $"gossip-erase-{Environment.ProcessId}"));
        try
        {
            var data = folder.FullName;
            await using var node = await GossipNode.StartAsync(
                new GossipOptions { Listen = null, Cluster = false, DataDirectory = data },
                new GossipDependencies(), NullLoggerFactory.Instance, TimeProvider.System, default);
            var (topic, customers) = (TopicRef.Parse("orders"), messages / PerKey);
            var body = OutgoingMessage.Of(new byte[settings.Size]);
            var publish = await TimeAsync(async () =>
            {
                foreach (var numbers in Enumerable.Range(0, messages).Chunk(PerEntry))
                {
                    await node.PublishBatchAsync(
                        "orders",
                        numbers.Select(n => body with { PartitionKey = $"c{n % customers}" }));
                }
            });
            var index = await TimeAsync(() => node.Erasing.Keys.Job.Run(default));
            List<double> finds = [], erasures = [];
            foreach (var key in Enumerable.Range(0, Keys).Select(i => $"c{i * customers / Keys}"))
            {
                finds.Add(await TimeAsync(() => node.Erasing.Keys.FindAsync(topic, key, default)));
                erasures.Add(await TimeAsync(async () =>
                {
                    if ((await node.EraseAsync("orders", key)).Messages != PerKey)
                    {
                        throw new InvalidOperationException($"Messages of {key} were not found.");
                    }
                }));
            }

            return new(messages, publish, index, Median(finds), Median(erasures));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        static double Median(List<double> all) => all.Order().ElementAt(all.Count / 2);
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var start = TimeProvider.System.GetTimestamp();
        await work();
        return TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
    }

    /// <summary>The times are in milliseconds.</summary>
    private sealed record Cost(
        int Messages, double Publish, double Index, double Find, double Erase);
}
