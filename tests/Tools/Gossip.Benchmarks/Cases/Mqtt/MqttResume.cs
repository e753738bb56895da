using System.Diagnostics;
using System.Security.Cryptography;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures how long a device that wakes waits for its command, behind a number of unrelated
/// messages and behind ten times as many.
/// </summary>
internal sealed class MqttResume : ICase
{
    private const int Devices = 20;
    private const int InFlight = 1000;

    /// <summary>The time between the last command and the first device's connect.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        var nodes = await Brokers.GossipMqttAsync(cluster, 2);
        var count = settings.Count ?? 30_000;
        if (settings.WarmUpSeconds > 0)
        {
            await MeasureAsync(nodes, count, settings);
        }

        for (var i = 0; i < settings.Repetitions; i++)
        {
            var few = await MeasureAsync(nodes, count, settings);
            var many = await MeasureAsync(nodes, 10 * count, settings);
            report.Add(new()
            {
                ["case"] = "mqtt-resume",
                ["unrelated_messages"] = count,
                ["resume_ms"] = Math.Round(few.Median, 1),
                ["resume_p99_ms"] = Math.Round(few.P99, 1),
                ["resume_ms_behind_tenfold"] = Math.Round(many.Median, 1),
                ["resume_p99_ms_behind_tenfold"] = Math.Round(many.P99, 1),
                ["ratio"] = Math.Round(many.Median / few.Median, 2),
            });
        }
    }

    /// <summary>Returns the times in milliseconds. Half of the devices change nodes.</summary>
    private static async Task<(double Median, double P99)> MeasureAsync(
        Uri[] nodes, int unrelated, Settings settings)
    {
        using var clients = new MqttClients();
        using var received = new SemaphoreSlim(0);
        var prefix = $"commands/{RandomNumberGenerator.GetHexString(16)}";
        var devices = await clients.AddSubscribersAsync(
            nodes[0], Devices, i => $"{prefix}/{i}", _ => received.Release());
        Array.ForEach(devices, device => device.Drop());
        var publisher = (await clients.AddPublishersAsync(nodes[0], 1))[0];
        var payload = RandomNumberGenerator.GetBytes(settings.Size);
        var names = Enumerable.Repeat("unrelated", unrelated)
            .Concat(Enumerable.Range(0, Devices).Select(i => $"{prefix}/{i}"));
        foreach (var chunk in names.Chunk(InFlight))
        {
            await Task.WhenAll(chunk.Select(name => publisher.PublishAsync(name, payload)))
                .WaitAsync(MqttClients.Deadline);
        }

        await Task.Delay(Pause, TimeProvider.System);
        List<double> times = [];
        foreach (var (index, device) in devices.Index())
        {
            var watch = Stopwatch.StartNew();
            if (!await device.TryConnectAsync(nodes[index % nodes.Length])
                || !await received.WaitAsync(MqttClients.Deadline))
            {
                throw new BenchmarkException("A device did not get its command.");
            }

            times.Add(watch.Elapsed.TotalMilliseconds);
        }

        double[] sorted = [.. times.Order()];
        return (Load.Percentile(sorted, 0.5), Load.Percentile(sorted, 0.99));
    }
}
