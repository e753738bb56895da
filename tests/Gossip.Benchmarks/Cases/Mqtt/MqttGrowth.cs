using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures a node's CPU time for the same work among some retained names or subscriptions, and
/// among ten times as many.
/// </summary>
internal sealed class MqttGrowth : ICase
{
    private const int InFlight = 500;

    private long _received;
    private int _clients;

    public async Task RunAsync(Settings settings, Report report)
    {
        var size = settings.Count ?? 1000;
        using var cluster = new NodeCluster(settings);
        var addresses = await Brokers.GossipMqttAsync(
            cluster, 1, $"gossip.mqtt.subscriptions-max = {10 * size}");
        var node = (cluster, addresses[0]);

        // The first run lets the runtime compile the code.
        await MeasureAsync(node, size, size);
        var small = await MeasureAsync(node, size, size);
        var large = await MeasureAsync(node, size, 10 * size);
        foreach (var (before, after) in small.Zip(large))
        {
            report.Add(new()
            {
                ["case"] = "mqtt-growth",
                ["work"] = before.Work,
                ["size"] = before.Size,
                ["cpu_us"] = Math.Round(before.Microseconds, 1),
                ["tenfold_cpu_us"] = Math.Round(after.Microseconds, 1),
                ["ratio"] = Math.Round(after.Microseconds / Math.Max(1, before.Microseconds), 2),
            });
        }
    }

    private static async Task RepeatAsync(int count, Func<int, Task> request)
    {
        foreach (var chunk in Enumerable.Range(0, count).Chunk(InFlight))
        {
            await Task.WhenAll(chunk.Select(request)).WaitAsync(MqttClients.Deadline);
        }
    }

    /// <summary>The unit decides the amount of work, and the size what surrounds it.</summary>
    private async Task<Cost[]> MeasureAsync((NodeCluster Cluster, Uri At) node, int unit, int size)
    {
        var (requests, names) = (10 * unit, 10 * size);
        using var publisher = await ConnectAsync(node.At);
        await RepeatAsync(names, i => publisher.PublishAsync($"{i}/id-{i}/s", [1], retain: true));

        var scanners = await ConnectAsync(node.At, 10);
        var scan = await TimeAsync(
            requests, requests,
            i => scanners[i % 10].SubscribeAsync($"+/id-{(long)i * names / requests}/#"));
        Array.ForEach(scanners, client => client.Dispose());

        var listeners = await ConnectAsync(node.At, requests / size);
        var subscribe = await TimeAsync(
            requests, deliveries: 0, i => listeners[i / size].SubscribeAsync($"live/{i}/#"));
        var deliver = await TimeAsync(
            2 * requests, 2 * requests, i => publisher.PublishAsync($"live/{i % size}/x", [1]));
        Array.ForEach(listeners, client => client.Dispose());
        return
        [
            new("scan", names, scan), new("subscribe", size, subscribe),
            new("deliver", size, deliver),
        ];

        async Task<double> TimeAsync(int count, int deliveries, Func<int, Task> request)
        {
            var expected = Interlocked.Read(ref _received) + deliveries;
            var usage = new Usage(node.Cluster.Processes, TimeProvider.System);
            await RepeatAsync(count, request);
            await NodeCluster.UntilAsync(
                () => Task.FromResult(Interlocked.Read(ref _received) >= expected),
                MqttClients.Deadline, "The node did not deliver every message.");
            return 1e6 * usage.Stop().CpuSeconds / count;
        }
    }

    private Task<PlainMqttClient[]> ConnectAsync(Uri server, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => ConnectAsync(server)));

    private async Task<PlainMqttClient> ConnectAsync(Uri server)
    {
        var client = new PlainMqttClient($"client-{_clients++}")
        {
            OnMessage = _ => Interlocked.Increment(ref _received),
        };
        return await client.TryConnectAsync(server).WaitAsync(MqttClients.Deadline)
            ? client
            : throw new BenchmarkException($"A client could not connect to {server}.");
    }

    private sealed record Cost(string Work, int Size, double Microseconds);
}
