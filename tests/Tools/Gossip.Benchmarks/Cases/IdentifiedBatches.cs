using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Compares the CPU time of a batch whose messages have their own ids and partition keys with that
/// of a batch without, and with one call for each of those messages.
/// </summary>
internal sealed class IdentifiedBatches : ICase
{
    private const int BatchSize = 100;

    /// <summary>Each kind runs this long in turn, so that it pays for its own checkpoints.
    /// </summary>
    private const int BatchesPerTurn = 200;

    private int _number;

    public async Task RunAsync(Settings settings, Report report)
    {
        var batches = Math.Max(1, (settings.Count ?? 100_000) / BatchSize);
        var start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start).TotalSeconds < settings.WarmUpSeconds)
        {
            await MeasureAsync(settings, onDisk: true, BatchesPerTurn);
            await MeasureAsync(settings, onDisk: false, BatchesPerTurn);
        }

        foreach (var store in new[] { "sqlite", "memory" })
        {
            var cpu = await MeasureAsync(settings, onDisk: store == "sqlite", batches);
            report.Add(new()
            {
                ["case"] = "batch",
                ["store"] = store,
                ["ids"] = batches * BatchSize,
                ["plain_cpu_us"] = Math.Round(cpu.Plain),
                ["keys_cpu_us"] = Math.Round(cpu.Keys),
                ["ids_and_keys_cpu_us"] = Math.Round(cpu.Ids),
                ["one_by_one_cpu_us"] = Math.Round(cpu.OneByOne),
                ["ratio"] = Math.Round(cpu.Ids / cpu.Plain, 2),
            });
        }
    }

    private async Task<Cost> MeasureAsync(Settings settings, bool onDisk, int batches)
    {
        var folder = Directory.CreateDirectory(
            Path.Combine(settings.Directory, $"gossip-batch-{Environment.ProcessId}"));
        try
        {
            var data = onDisk ? folder.FullName : null;
            await using var node = await GossipNode.StartAsync(
                new GossipOptions
                {
                    Listen = null,
                    Cluster = false,
                    DataDirectory = data,
                    AllowInMemory = !onDisk,
                },
                new GossipDependencies { Messages = new MessageTypes().Add<Order>("order") },
                NullLoggerFactory.Instance, TimeProvider.System, default);
            return await MeasureAsync(node, batches, settings.Size);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<Cost> MeasureAsync(GossipNode node, int batches, int size)
    {
        // The other members take about 56 bytes of JSON.
        var note = new string('x', Math.Max(0, size - 56));
        double plain = 0, keys = 0, ids = 0;
        for (var left = batches; left > 0; left -= BatchesPerTurn)
        {
            var turn = Math.Min(left, BatchesPerTurn);
            plain += await CpuAsync(turn, all => node.PublishManyAsync("plain", all));
            keys += await CpuAsync(turn, all => node.PublishBatchAsync("keys", all.Select(Keyed)));
            ids += await CpuAsync(turn, all => node.PublishBatchAsync("ids", all.Select(WithId)));
        }

        var few = Math.Max(1, batches / BatchSize);
        var oneByOne = await CpuAsync(few, async all =>
        {
            foreach (var order in all)
            {
                await node.PublishBatchAsync("ids", [WithId(order)]);
            }
        });
        return new(plain / batches, keys / batches, ids / batches, oneByOne / few);

        async Task<double> CpuAsync(int count, Func<Order[], Task> publish)
        {
            var orders = Enumerable.Range(0, count * BatchSize)
                .Select(i => new Order($"order-{_number++}", $"customer-{i % 997}", note))
                .Chunk(BatchSize).ToList();
            GC.Collect();
            var before = Environment.CpuUsage.TotalTime;
            foreach (var batch in orders)
            {
                await publish(batch);
            }

            return Math.Max(1, (Environment.CpuUsage.TotalTime - before).TotalMicroseconds);
        }
    }

    private static OutgoingMessage Keyed(Order order) =>
        OutgoingMessage.Of(order) with { PartitionKey = order.Customer };

    private static OutgoingMessage WithId(Order order) =>
        OutgoingMessage.Of(order) with { MessageId = order.Id, PartitionKey = order.Customer };

    /// <summary>Microseconds of CPU time for one batch.</summary>
    private sealed record Cost(double Plain, double Keys, double Ids, double OneByOne);

    private sealed record Order(string Id, string Customer, string Note);
}
