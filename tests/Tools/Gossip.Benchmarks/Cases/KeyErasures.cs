using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Shows and erases keys with the same number of messages in a topic, and in ones that are ten and
/// a hundred times as large. Each entry has the messages of a hundred customers.
/// </summary>
internal sealed class KeyErasures : ICase
{
    private const int PerEntry = 100;
    private const int PerKey = 50;
    private const int Keys = 9;

    /// <summary>Lets the JIT compiler finish before the smallest size, the base of the ratio.
    /// </summary>
    private const int StoryRounds = 11;

    public async Task RunAsync(Settings settings, Report report)
    {
        var most = Math.Max(10 * PerKey * PerEntry, settings.Count ?? 1_000_000);
        await MeasureAsync(settings, PerKey * PerEntry);
        List<Cost> costs = [];
        foreach (var messages in new[] { Math.Max(PerKey * PerEntry, most / 100), most / 10, most })
        {
            costs.Add(await MeasureAsync(settings, messages));
        }

        foreach (var cost in costs)
        {
            report.Add(new()
            {
                ["case"] = "erase-key",
                ["messages"] = cost.Messages,
                ["publish_ms"] = Math.Round(cost.Publish),
                ["index_ms"] = Math.Round(cost.Index),
                ["find_ms"] = Math.Round(cost.Find, 1),
                ["erase_ms"] = Math.Round(cost.Erase, 1),
                ["ratio"] = Math.Round(cost.Erase / costs[1].Erase, 2),
                ["story_ms"] = Math.Round(cost.Story, 1),
                ["story_ratio"] = Math.Round(cost.Story / costs[0].Story, 2),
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
            await node.Groups.ResetAsync("orders", "billing", StartAt.Beginning);
            var index = await TimeAsync(() => node.Finder.Keys.Job.Run(default));
            List<double> stories = [], finds = [], erasures = [];
            var keys = Enumerable.Range(0, Keys).Select(i => $"c{i * customers / Keys}").ToList();
            foreach (var key in Enumerable.Repeat(keys, StoryRounds).SelectMany(all => all))
            {
                stories.Add(await TimeAsync(async () => Check(
                    key,
                    (await node.Finder.FindAsync(key, t => !t.IsInternal, PerKey, default))
                        .Messages.Count)));
            }

            foreach (var key in keys)
            {
                finds.Add(await TimeAsync(() => node.Finder.Keys.FindAsync(topic, key, default)));
                erasures.Add(await TimeAsync(
                    async () => Check(key, (await node.EraseAsync("orders", key)).Messages)));
            }

            return new(messages, publish, index, Median(stories), Median(finds), Median(erasures));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        static double Median(List<double> all) => all.Order().ElementAt(all.Count / 2);
    }

    private static void Check(string key, long messages)
    {
        if (messages != PerKey)
        {
            throw new InvalidOperationException($"Messages of {key} were not found.");
        }
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var start = TimeProvider.System.GetTimestamp();
        await work();
        return TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
    }

    /// <summary>The times are in milliseconds.</summary>
    private sealed record Cost(
        int Messages, double Publish, double Index, double Story, double Find, double Erase);
}
