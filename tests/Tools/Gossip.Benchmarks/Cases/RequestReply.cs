using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>Compares a request between two nodes with one through a NATS server.</summary>
internal sealed class RequestReply : ICase
{
    private const int ManyCallers = 32;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var nats = new NodeCluster(settings, "-nats");
        using var gossip = new NodeCluster(settings);
        var servers = await Brokers.NatsAsync(nats, 1);
        await StartAsync(nats, RequestWorker.NatsVerb, _ => servers);
        await StartAsync(
            gossip, RequestWorker.GossipVerb, others => [.. others.Select(n => n.Address)]);

        int[] concurrencies = settings.Concurrency is { } given ? [given] : [1, ManyCallers];
        await MeasureAsync(nats, settings, settings.WarmUpSeconds, concurrencies[^1]);
        await MeasureAsync(gossip, settings, settings.WarmUpSeconds, concurrencies[^1]);
        for (var round = 0; round < settings.Repetitions; round++)
        {
            foreach (var callers in concurrencies)
            {
                var theirs = await MeasureAsync(nats, settings, settings.Seconds, callers);
                var ours = await MeasureAsync(gossip, settings, settings.Seconds, callers);
                report.Add(Describe("nats", callers, theirs, theirs));
                report.Add(Describe("gossip", callers, ours, theirs));
            }
        }
    }

    /// <summary>Starts the responder, and then the caller.</summary>
    private static async Task StartAsync(
        NodeCluster cluster, string verb, Func<IEnumerable<NodeProcess>, string[]> addressesOf)
    {
        foreach (var responds in new[] { true, false })
        {
            var addresses = addressesOf(cluster.Nodes);
            var process = cluster.Launch([.. Self.Command, verb]);
            process.Subscribes = responds;
            await process.OpenAsync(NodeCluster.AnyPort, addresses, 0, null);
        }
    }

    private static async Task<JsonObject> MeasureAsync(
        NodeCluster cluster, Settings settings, double seconds, int callers)
    {
        var before = cluster.Processes.Sum(Machine.CpuSeconds);
        var result =
            await CallingWorker.MeasureAsync(cluster.Nodes[^1], seconds, callers, settings.Size);
        result["cpu_seconds"] = cluster.Processes.Sum(Machine.CpuSeconds) - before;
        return result;
    }

    private static JsonObject Describe(string system, int callers, JsonObject own, JsonObject nats)
    {
        var (requests, median) = ((int)own["requests"]!, (double)own["p50_ms"]!);
        return new()
        {
            ["case"] = "request",
            ["system"] = system,
            ["callers"] = callers,
            ["requests_per_second"] = Math.Round(requests / (double)own["seconds"]!),
            ["p50_ms"] = Math.Round(median, 3),
            ["p99_ms"] = Math.Round((double)own["p99_ms"]!, 3),
            ["cpu_ms_per_request"] = Math.Round(1000 * (double)own["cpu_seconds"]! / requests, 3),
            ["p50_ratio"] = Math.Round(median / (double)nats["p50_ms"]!, 2),
        };
    }
}
