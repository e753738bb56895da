using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures whether joining a topic costs more when a node has many topics.</summary>
internal sealed class Joins : ICase
{
    private const int Parts = 5;
    private const double WarmUpSeconds = 20;

    public async Task RunAsync(Settings settings, Report report)
    {
        for (var repetition = 0; repetition < settings.Repetitions; repetition++)
        {
            foreach (var build in settings.Builds.Append(Brokers.CurrentGossip))
            {
                report.Add(await MeasureAsync(settings, build));
            }
        }
    }

    private static async Task<JsonObject> MeasureAsync(Settings settings, string build)
    {
        var count = settings.Count ?? 3000;
        using var cluster = new NodeCluster(settings);
        using var http = new HttpClient();
        var nodes = await Brokers.GossipSeedsAsync(cluster, settings.Nodes, build);

        // Until its catch-up timeout has passed, a node is not in its normal state.
        var warmUp = TimeSpan.FromSeconds(settings.WarmUp ?? WarmUpSeconds);
        await Task.Delay(warmUp, TimeProvider.System);

        var cpuSeconds = new JsonArray();
        foreach (var part in Enumerable.Range(0, count).Chunk((count + Parts - 1) / Parts))
        {
            var usage = new Usage([cluster.Servers[0].Id], TimeProvider.System);
            foreach (var topic in part)
            {
                await Task.WhenAll(nodes.Select(node => JoinAsync(http, node, $"topic-{topic}")));
            }

            cpuSeconds.Add(Math.Round(usage.Stop().CpuSeconds, 2));
        }

        return new()
        {
            ["case"] = "joins",
            ["build"] = build,
            ["nodes"] = settings.Nodes,
            ["topics"] = count,
            ["cpu_seconds"] = cpuSeconds,
        };
    }

    private static async Task JoinAsync(HttpClient http, string api, string topic)
    {
        using var answer = await http.PostAsync(new Uri(new(api), $"/topics/{topic}/join"), null);
        if (!answer.IsSuccessStatusCode)
        {
            throw new BenchmarkException(await answer.Content.ReadAsStringAsync());
        }
    }
}
