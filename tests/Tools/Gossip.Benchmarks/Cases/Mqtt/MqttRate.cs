using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures deliveries with QoS 1, for the gossip command and for Mosquitto.</summary>
internal sealed class MqttRate : ICase
{
    private const int InFlight = 20;

    public async Task RunAsync(Settings settings, Report report)
    {
        var clients = settings.Clients ?? 1000;
        var fanIn = new Work("fan-in", Publishers: Math.Max(1, clients / 10), Subscribers: 1);
        var fanOut = new Work("fan-out", Publishers: 1, Subscribers: clients);
        var mosquitto = new Server("mosquitto", Flushes: false, Brokers.MosquittoAsync);
        var oneNode = GossipServers("gossip", 1, settings);
        var twoNodes = GossipServers("gossip-2", 2, settings);
        for (var i = 0; i < settings.Repetitions; i++)
        {
            await CompareAsync(fanIn, [mosquitto, .. oneNode, .. twoNodes], settings, report);
            await CompareAsync(fanOut, [mosquitto, .. oneNode], settings, report);
        }
    }

    /// <summary>Returns the other builds, and then the present one.</summary>
    private static Server[] GossipServers(string name, int nodes, Settings settings) =>
    [
        .. settings.Builds.Select(build => new Server(
            $"{name} {Path.GetFileName(Path.TrimEndingDirectorySeparator(build))}", Flushes: true,
            cluster => Brokers.GossipMqttAsync(cluster, nodes, program: build))),
        new(name, Flushes: true, cluster => Brokers.GossipMqttAsync(cluster, nodes)),
    ];

    /// <summary>Reports each server with its ratio to the one before it.</summary>
    private static async Task CompareAsync(
        Work work, Server[] servers, Settings settings, Report report)
    {
        if (settings.Only is not [] && !settings.Only.Contains(work.Name))
        {
            return;
        }

        JsonObject? previous = null;
        foreach (var server in servers)
        {
            var figures = await MeasureAsync(work, server, settings);
            if (previous is not null)
            {
                figures["ratio_to"] = (string?)previous["system"];
                figures["ratio"] = Math.Round(RateIn(figures) / RateIn(previous), 2);
            }

            report.Add(figures);
            previous = figures;
        }

        static double RateIn(JsonObject figures) => (double)figures["deliveries_per_second"]!;
    }

    private static async Task<JsonObject> MeasureAsync(Work work, Server server, Settings settings)
    {
        using var cluster = new NodeCluster(settings);
        using var clients = new MqttClients();
        var addresses = await server.StartAsync(cluster);
        var delivered = 0L;
        var expected = 0L;
        await clients.AddSubscribersAsync(
            addresses[^1], work.Subscribers, _ => "load/#",
            _ => Interlocked.Increment(ref delivered));
        var publishers = await clients.AddPublishersAsync(addresses[0], work.Publishers);
        var deliveriesPerTurn = work.Publishers * InFlight * work.Subscribers;
        var turns = Math.Max(1, (settings.Count ?? 200_000) / deliveriesPerTurn);

        await RunRoundsAsync(settings.WarmUpSeconds);
        var usage = new Usage(cluster.Processes, TimeProvider.System);
        var clientCpu = Machine.CpuSeconds(Environment.ProcessId);
        var deliveries = await RunRoundsAsync(settings.Seconds);
        var taken = usage.Stop();
        clientCpu = Machine.CpuSeconds(Environment.ProcessId) - clientCpu;
        return new()
        {
            ["case"] = "mqtt",
            ["work"] = work.Name,
            ["system"] = server.Name,
            ["flushes_before_ack"] = server.Flushes,
            ["publishers"] = work.Publishers,
            ["subscribers"] = work.Subscribers,
            ["deliveries_per_second"] = Math.Round(deliveries / taken.Seconds, 1),
            ["server_cpu_us_per_delivery"] = Math.Round(1e6 * taken.CpuSeconds / deliveries, 1),
            ["client_cpu_us_per_delivery"] = Math.Round(1e6 * clientCpu / deliveries, 1),
            ["duplicates"] = delivered - expected,
        };

        // A round ends with its last delivery, so a server gains nothing by queueing messages.
        async Task<long> RunRoundsAsync(double seconds)
        {
            var before = expected;
            var watch = Stopwatch.StartNew();
            while (expected == before || watch.Elapsed.TotalSeconds < seconds)
            {
                expected += turns * deliveriesPerTurn;
                await Task.WhenAll(
                    from publisher in publishers.Index()
                    from slot in Enumerable.Range(0, InFlight)
                    select PublishAsync(publisher.Item, $"load/{publisher.Index}"))
                    .WaitAsync(MqttClients.Deadline);
                await NodeCluster.UntilAsync(
                    () => Task.FromResult(Interlocked.Read(ref delivered) >= expected),
                    MqttClients.Deadline, $"{server.Name} did not deliver every message.");
            }

            return expected - before;
        }

        async Task PublishAsync(PlainMqttClient publisher, string name)
        {
            var payload = RandomNumberGenerator.GetBytes(settings.Size);
            for (var turn = 0; turn < turns; turn++)
            {
                await publisher.PublishAsync(name, payload);
            }
        }
    }

    private sealed record Work(string Name, int Publishers, int Subscribers);

    private sealed record Server(
        string Name, bool Flushes, Func<NodeCluster, Task<Uri[]>> StartAsync);
}
