using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures the cost of a slow flow of MQTT messages with QoS 0: for Mosquitto, for MQTTnet, for
/// the durable topic and for the memory topic.
/// </summary>
internal sealed class MqttMemory : ICase
{
    public const int SizeUnlessSaid = 60;
    public const int RateUnlessSaid = 100;

    /// <summary>By then, the memory topic deletes as many messages as it takes.</summary>
    private const double WarmUpUnlessSaid = 60;

    private const string InMemory = "gossip.mqtt.memory-filters = [\"#\"]";

    public async Task RunAsync(Settings settings, Report report)
    {
        using var mosquitto = new Flow("mosquitto", settings);
        using var mqttnet = new Flow("mqttnet", settings);
        using var durable = new Flow("gossip", settings);
        using var memory = new Flow("gossip-memory", settings);
        await Task.WhenAll(
            mosquitto.StartAsync(Brokers.MosquittoAsync),
            mqttnet.StartAsync(Brokers.MqttnetAsync),
            durable.StartAsync(cluster => Brokers.GossipMqttAsync(cluster, 1)),
            memory.StartAsync(cluster => Brokers.GossipMqttAsync(cluster, 1, InMemory)));
        Flow[] flows = [mosquitto, mqttnet, durable, memory];
        var warmUp = settings.WarmUp ?? WarmUpUnlessSaid;
        await Task.WhenAll(flows.Select(flow => flow.RunAsync(warmUp)));
        for (var i = 0; i < settings.Repetitions; i++)
        {
            List<Cost> costs = [];
            foreach (var flow in flows)
            {
                costs.Add(await flow.RunAsync(settings.Seconds));
            }

            var idle = await Task.WhenAll(flows.Select(flow => flow.RestAsync(settings.Seconds)));
            foreach (var (flow, cost, resting) in flows.Zip(costs, idle))
            {
                report.Add(FiguresOf(flow.Name, cost, resting, costs[0]));
            }
        }
    }

    private static JsonObject FiguresOf(string system, Cost cost, Taken idle, Cost mosquitto) =>
        new()
        {
            ["case"] = "mqtt-memory",
            ["system"] = system,
            ["messages"] = cost.Messages,
            ["disk_bytes_per_message"] = cost.Taken.DiskBytes / cost.Messages,
            ["disk_bytes"] = cost.Taken.DiskBytes,
            ["idle_disk_bytes"] = idle.DiskBytes,
            ["cpu_ms_per_message"] = Math.Round(cost.CpuMilliseconds, 3),
            ["p50_ms"] = Math.Round(cost.MedianMilliseconds, 3),
            ["p99_ms"] = Load.Percentile(cost.SortedMilliseconds, 0.99),
            ["cpu_ratio"] = mosquitto.CpuMilliseconds > 0
                ? Math.Round(cost.CpuMilliseconds / mosquitto.CpuMilliseconds, 1)
                : null,
            ["p50_ratio"] = Math.Round(cost.MedianMilliseconds / mosquitto.MedianMilliseconds, 1),
        };

    private sealed record Cost(int Messages, Taken Taken, double[] SortedMilliseconds)
    {
        public double MedianMilliseconds => SortedMilliseconds[Messages / 2];

        public double CpuMilliseconds => 1000 * Taken.CpuSeconds / Messages;
    }

    /// <summary>A server with one publisher, and one subscriber with a persistent session.
    /// </summary>
    private sealed class Flow(string name, Settings settings) : IDisposable
    {
        private readonly NodeCluster _cluster = new(settings, name);
        private readonly MqttClients _clients = new();
        private readonly ConcurrentQueue<TimeSpan> _latencies = new();
        private PlainMqttClient? _publisher;

        public string Name => name;

        public async Task StartAsync(Func<NodeCluster, Task<Uri[]>> start)
        {
            var address = (await start(_cluster))[0];
            await _clients.AddSubscribersAsync(address, 1, _ => "sensors/#", NoteArrival);
            _publisher = (await _clients.AddPublishersAsync(address, 1))[0];
        }

        public async Task<Cost> RunAsync(double seconds)
        {
            _latencies.Clear();
            var count = Math.Max(1, (int)(seconds * settings.Rate));
            var payload = RandomNumberGenerator.GetBytes(Math.Max(sizeof(long), settings.Size));
            var usage = new Usage(_cluster.Processes, TimeProvider.System);
            var watch = Stopwatch.StartNew();
            for (var sent = 0; sent < count; sent++)
            {
                var wait = TimeSpan.FromSeconds((double)sent / settings.Rate) - watch.Elapsed;
                await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, TimeProvider.System);
                BinaryPrimitives.WriteInt64LittleEndian(payload, Stopwatch.GetTimestamp());
                _publisher!.PublishAtMostOnce("sensors/pump-7", payload);
            }

            await NodeCluster.UntilAsync(
                () => Task.FromResult(_latencies.Count >= count), MqttClients.Deadline,
                $"{name} did not deliver every message.");
            var taken = usage.Stop();
            return new(count, taken, [.. _latencies.Select(t => t.TotalMilliseconds).Order()]);
        }

        /// <summary>Measures the server while its clients are connected, but silent.</summary>
        public async Task<Taken> RestAsync(double seconds)
        {
            var usage = new Usage(_cluster.Processes, TimeProvider.System);
            await Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);
            return usage.Stop();
        }

        public void Dispose()
        {
            _clients.Dispose();
            _cluster.Dispose();
        }

        private void NoteArrival(ReadOnlySpan<byte> payload) => _latencies.Enqueue(
            Stopwatch.GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(payload)));
    }
}
