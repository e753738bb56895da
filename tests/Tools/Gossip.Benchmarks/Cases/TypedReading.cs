using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Compares the CPU time of reading typed messages with that of reading entries and deserializing
/// their payloads by hand. The store is in memory, so that no disk hides the difference.
/// </summary>
internal sealed class TypedReading : ICase
{
    private const int Messages = 100_000;

    public async Task RunAsync(Settings settings, Report report)
    {
        await using var node = await GossipNode.StartAsync(
            new GossipOptions { Listen = null, Cluster = false, AllowInMemory = true },
            new GossipDependencies { Messages = new MessageTypes().Add<Order>("order") },
            NullLoggerFactory.Instance, TimeProvider.System, default);
        var count = settings.Count ?? Messages;
        await MeasureAsync(node, count, perEntry: 100, settings, report);

        // Fewer, because each of these entries must be signed first.
        await MeasureAsync(node, Math.Max(1, count / 10), perEntry: 1, settings, report);
    }

    private static async Task MeasureAsync(
        GossipNode node, int count, int perEntry, Settings settings, Report report)
    {
        var topic = $"orders-{perEntry}";
        var orders = Enumerable.Range(0, count)
            .Select(i => new Order($"order-{i}", $"customer-{i % 997}", "green tea", 1, 4.5m));
        foreach (var entry in orders.Chunk(perEntry))
        {
            await node.PublishManyAsync(topic, entry);
        }

        await RunPairsAsync(settings.WarmUp ?? 3);
        var pairs = await RunPairsAsync(settings.Seconds);
        double[] ratios = [.. pairs.Select(pair => pair.Typed / pair.ByHand).Order()];
        report.Add(new()
        {
            ["case"] = "typed-reading",
            ["messages"] = count,
            ["messages_per_entry"] = perEntry,
            ["pairs"] = pairs.Count,
            ["typed_cpu_ns"] = Math.Round(Median(pairs.Select(pair => pair.Typed))),
            ["by_hand_cpu_ns"] = Math.Round(Median(pairs.Select(pair => pair.ByHand))),
            ["ratio"] = Math.Round(Median(ratios), 3),
            ["ratio_p25"] = Math.Round(ratios[ratios.Length / 4], 3),
            ["ratio_p75"] = Math.Round(ratios[ratios.Length * 3 / 4], 3),
        });

        async Task<List<(double Typed, double ByHand)>> RunPairsAsync(double seconds)
        {
            List<(double Typed, double ByHand)> all = [];
            var start = TimeProvider.System.GetTimestamp();
            do
            {
                all.Add((await CpuAsync(ReadTypedAsync), await CpuAsync(ReadByHandAsync)));
            }
            while (TimeProvider.System.GetElapsedTime(start).TotalSeconds < seconds);
            return all;
        }

        async Task<double> CpuAsync(Func<GossipNode, string, int, Task> read)
        {
            var before = Environment.CpuUsage.TotalTime;
            await read(node, topic, count);
            return Math.Max(1, (Environment.CpuUsage.TotalTime - before).TotalNanoseconds) / count;
        }
    }

    private static async Task ReadTypedAsync(GossipNode node, string topic, int left)
    {
        await foreach (var message in node.SubscribeAsync<Order>(topic))
        {
            if ((left -= message.Value.Count) == 0)
            {
                return;
            }
        }
    }

    /// <summary>The least that a reader can do: it does not even check the content type.</summary>
    private static async Task ReadByHandAsync(GossipNode node, string topic, int left)
    {
        await foreach (var entry in node.SubscribeAsync(new TopicName(topic), 0, default))
        {
            foreach (var payload in entry.Payloads)
            {
                if ((left -= JsonSerializer.Deserialize<Order>(payload.Data.Span)!.Count) == 0)
                {
                    return;
                }
            }
        }
    }

    private static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length / 2];
    }

    private sealed record Order(
        string Id, string Customer, string Product, int Count, decimal Price);
}
