using System.Diagnostics;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures the time to CONNACK, without and with a handover between nodes.</summary>
internal sealed class MqttConnects : ICase
{
    public async Task RunAsync(Settings settings, Report report)
    {
        foreach (var isPersistent in new[] { false, true })
        {
            double? alone = null;
            foreach (var (work, nodes, moves) in
                new[] { ("one-node", 1, false), ("same-node", 2, false), ("other-node", 2, true) })
            {
                using var cluster = new NodeCluster(settings);
                var addresses = await Brokers.GossipMqttAsync(cluster, nodes);
                var times = await MeasureAsync(
                    moves ? addresses : addresses[..1], isPersistent, settings.Count ?? 1000);
                var median = Load.Percentile(times, 0.5);
                alone ??= median;
                report.Add(new()
                {
                    ["case"] = "mqtt-connect",
                    ["work"] = work,
                    ["persistent"] = isPersistent,
                    ["p50_ms"] = Math.Round(median, 2),
                    ["p99_ms"] = Math.Round(Load.Percentile(times, 0.99), 2),
                    ["ratio"] = Math.Round(median / alone.Value, 2),
                });
            }
        }
    }

    /// <summary>Returns the sorted times of the second half, because the first is the warm-up.
    /// </summary>
    private static async Task<double[]> MeasureAsync(Uri[] addresses, bool isPersistent, int count)
    {
        var times = new double[2 * count];
        for (var i = 0; i < times.Length; i++)
        {
            using var client = new PlainMqttClient("device") { IsPersistent = isPersistent };
            var watch = Stopwatch.StartNew();
            if (!await client.TryConnectAsync(addresses[i % addresses.Length])
                .WaitAsync(MqttClients.Deadline))
            {
                throw new BenchmarkException("The client could not connect.");
            }

            times[i] = watch.Elapsed.TotalMilliseconds;
        }

        return [.. times[count..].Order()];
    }
}
