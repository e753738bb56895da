using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures a new instance of an application with the default settings of .NET: the time until it
/// is ready, and its rate and latency in each of the following seconds.
/// </summary>
internal sealed class FirstMinute : ICase
{
    public const double DefaultSeconds = 60;

    /// <summary>The number of seconds at the beginning and at the end that are compared.</summary>
    private const int ComparedSeconds = 5;

    public async Task RunAsync(Settings settings, Report report)
    {
        if (settings.Only is not ([] or [ApplicationWorker.WithTopicActor]))
        {
            throw new BenchmarkException(
                $"For first-minute, --only can only be {ApplicationWorker.WithTopicActor}.");
        }

        for (var i = 0; i < settings.Repetitions; i++)
        {
            using var cluster = new NodeCluster(settings);
            await StartPeersAsync(cluster, settings);
            var program = Self.WithDefaultRuntime(cluster.Folder);
            var instance = cluster.Launch([.. program, ApplicationWorker.Verb, .. settings.Only]);
            await cluster.OpenAsync(instance, NodeCluster.AnyPort);
            report.Add(await MeasureAsync(instance, settings));
        }
    }

    /// <summary>As in a rolling deployment, the other instances have compiled their code.</summary>
    private static async Task StartPeersAsync(NodeCluster cluster, Settings settings)
    {
        for (var i = 1; i < settings.Nodes; i++)
        {
            var peer = cluster.Launch([.. Self.Command, ApplicationWorker.Verb]);
            await cluster.OpenAsync(peer, NodeCluster.AnyPort);
        }

        await Task.WhenAll(
            cluster.Nodes.Select(peer => PublishAsync(peer, settings, settings.WarmUpSeconds)));
    }

    private static async Task<JsonObject> MeasureAsync(NodeProcess instance, Settings settings)
    {
        List<JsonObject> seconds = [];
        do
        {
            seconds.Add(await PublishAsync(instance, settings, seconds: 1));
        }
        while (seconds.Count < settings.Seconds);

        var early = seconds.Take(ComparedSeconds).Average(RateOf);
        var late = seconds.TakeLast(ComparedSeconds).Average(RateOf);
        return new()
        {
            ["case"] = "first-minute",
            ["ready_seconds"] = Math.Round(instance.ReadySeconds, 2),
            ["ready_cpu_seconds"] = Math.Round(instance.ReadyCpuSeconds, 2),
            ["early_per_second"] = Math.Ceiling(early),
            ["late_per_second"] = Math.Ceiling(late),
            ["ratio"] = Math.Round(early / late, 2),
            ["per_second"] = List(second => Math.Ceiling(RateOf(second))),
            ["p50_ms"] = List(second => Math.Round((double)second["p50_ms"]!, 2)),
            ["p99_ms"] = List(second => Math.Round((double)second["p99_ms"]!, 2)),
        };

        JsonArray List(Func<JsonObject, JsonNode> figure) => new([.. seconds.Select(figure)]);
    }

    private static double RateOf(JsonObject result) =>
        (int)result["requests"]! / (double)result["seconds"]!;

    private static Task<JsonObject> PublishAsync(
        NodeProcess node, Settings settings, double seconds) =>
        CallingWorker.MeasureAsync(node, seconds, settings.Concurrency ?? 1, settings.Size);
}
