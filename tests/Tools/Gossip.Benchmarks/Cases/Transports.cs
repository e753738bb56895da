using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// TCP and QUIC between two network namespaces: without and with packet loss, on a slow link with
/// a backlog, and while a NAT gives the dialling node another address.
/// </summary>
internal sealed class Transports : ICase
{
    private const int Callers = 32;
    private const int SlowKilobits = 256;
    private const int LargePayloadBytes = 128 * 1024;

    public async Task RunAsync(Settings settings, Report report)
    {
        foreach (var transport in (string[])["tcp", "quic"])
        {
            using var cluster = new NodeCluster(settings);
            var hosts = new BridgedHosts(cluster)
            {
                Transport = transport,
                OnlyFirstListens = true,
            };
            await hosts.StartAsync(2);
            var load = new Load(cluster, settings);
            var flood = new Work(settings.Concurrency ?? Callers) { Seconds = settings.Seconds };
            var steady = flood with { Rate = settings.Rate };
            await load.RunAsync(flood with { Seconds = settings.WarmUpSeconds });

            await MeasureAsync("none", () => RateAndLatencyAsync(load, flood, steady));
            await MeasureAsync("loss-5", async () =>
            {
                await Task.WhenAll(hosts.All.Select(host => hosts.LoseAsync(host, percent: 5)));
                return await RateAndLatencyAsync(load, flood, steady);
            });
            await MeasureAsync("rate-256k", async () =>
            {
                // The backlog takes about half a minute, which is longer than all timeouts.
                await hosts.LimitAsync(0, SlowKilobits);
                var large = new Load(cluster, settings with { Size = LargePayloadBytes });
                return Figures(await large.RunAsync(new Work(1) { Count = 8 }));
            });
            await MeasureAsync("rebinding", async () =>
            {
                await hosts.RebindAsync(1);
                var figures = Figures(await load.RunAsync(steady));
                figures["p99_ms"] = Load.Percentile(await load.LatenciesAsync(), 0.99);
                return figures;
            });

            async Task MeasureAsync(string fault, Func<Task<JsonObject>> measure)
            {
                var before = await DisconnectsAsync(cluster);
                var figures = await measure();
                figures.Insert(0, "case", "transports");
                figures.Insert(1, "transport", transport);
                figures.Insert(2, "fault", fault);
                figures["disconnects"] = await DisconnectsAsync(cluster) - before;
                report.Add(figures);
                await Task.WhenAll(hosts.All.Select(hosts.HealAsync));
            }
        }
    }

    private static async Task<JsonObject> RateAndLatencyAsync(Load load, Work flood, Work steady)
    {
        var figures = Figures(await load.RunAsync(flood));
        await load.RunAsync(steady);
        var latencies = await load.LatenciesAsync();
        figures["p50_ms"] = Load.Percentile(latencies, 0.5);
        figures["p99_ms"] = Load.Percentile(latencies, 0.99);
        return figures;
    }

    private static JsonObject Figures(Phase phase) => new()
    {
        ["seconds"] = Math.Round(phase.Seconds, 1),
        ["payloads_per_second"] = Math.Round(phase.PerSecond),
        ["cpu_seconds_per_1000_deliveries"] = Math.Round(phase.CpuPer1000, 5),
        ["lost"] = phase.Lost,
    };

    private static async Task<int> DisconnectsAsync(NodeCluster cluster) =>
        (await cluster.AskAllAsync("disconnects")).Max(answer => (int)answer["count"]!);
}
