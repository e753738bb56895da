using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// One instance of an application broadcasts to the SignalR clients of all instances, through our
/// backplane and through that of Redis.
/// </summary>
internal sealed class SignalRBroadcast : ICase
{
    /// <summary>With 1,000 clients, each broadcast has arrived before the next one is sent.
    /// </summary>
    public const int DefaultRate = 10;

    private const int DefaultClients = 1000;

    /// <summary>A burst ends when every client has it, so a backlog cannot count as speed.
    /// </summary>
    private const int DefaultBurst = 1000;

    public async Task RunAsync(Settings settings, Report report)
    {
        string[] systems = settings.Against is ["none"]
            ? [SignalRWorker.OwnBackplane]
            : [SignalRWorker.OwnBackplane, "redis"];
        for (var repetition = 0; repetition < settings.Repetitions; repetition++)
        {
            Dictionary<string, JsonObject> rows = [];
            foreach (var system in repetition % 2 == 0 ? systems : Enumerable.Reverse(systems))
            {
                rows[system] = await MeasureAsync(system, settings);
            }

            var own = rows[SignalRWorker.OwnBackplane];
            report.Add(own);
            if (rows.TryGetValue("redis", out var redis))
            {
                redis["ratio"] = RatioOf("broadcasts_per_second");
                redis["p50_ratio"] = RatioOf("p50_ms");
                redis["p99_ratio"] = RatioOf("p99_ms");
                report.Add(redis);
            }

            double RatioOf(string figure) =>
                Math.Round((double)own[figure]! / (double)redis![figure]!, 2);
        }
    }

    private static async Task<JsonObject> MeasureAsync(string system, Settings settings)
    {
        using var cluster = new NodeCluster(settings, system);
        var backplane = system == "redis" ? await Brokers.RedisInMemoryAsync(cluster) : system;
        await cluster.AddAsync(
            settings.Nodes,
            [.. Self.WithDefaultRuntime(cluster.Folder), SignalRWorker.Verb, backplane]);
        var urls = (await cluster.AskAllAsync("status")).Select(status => (string)status["url"]!);
        using var audience = new SignalRAudience();
        await audience.ConnectAsync([.. urls], settings.Clients ?? DefaultClients, settings.Size);
        var sender = new Sender(cluster.Nodes[0], audience, settings);

        await sender.RepeatBurstsAsync(settings.WarmUpSeconds);
        var usage = new Usage(cluster.Processes, TimeProvider.System);
        var (broadcasts, seconds) = await sender.RepeatBurstsAsync(settings.Seconds);
        var taken = usage.Stop();

        await sender.SendAsync(settings.Rate, int.MaxValue, settings.WarmUpSeconds / 4);
        var latencies = await audience.TimeAsync(
            () => sender.SendAsync(settings.Rate, int.MaxValue, settings.Seconds));
        return new()
        {
            ["case"] = "signalr",
            ["system"] = system,
            ["nodes"] = settings.Nodes,
            ["clients"] = audience.Count,
            ["broadcasts"] = broadcasts,
            ["broadcasts_per_second"] = Math.Round(broadcasts / seconds, 1),
            ["cpu_seconds"] = Math.Round(taken.CpuSeconds, 2),
            ["p50_ms"] = Load.Percentile(latencies, 0.5),
            ["p99_ms"] = Load.Percentile(latencies, 0.99),
            ["memory_bytes"] = cluster.Processes.Sum(Machine.MemoryBytes),
        };
    }

    private sealed class Sender(NodeProcess instance, SignalRAudience audience, Settings settings)
    {
        public async Task<(int Broadcasts, double Seconds)> RepeatBurstsAsync(double secondsMin)
        {
            var (broadcasts, seconds) = (0, 0.0);
            while (seconds < secondsMin)
            {
                var burst = await SendAsync(0, settings.Count ?? DefaultBurst, secondsMin);
                broadcasts += (int)burst["published"]!;
                seconds += TimeProvider.System
                    .GetElapsedTime((long)burst["started"]!, audience.LastAt).TotalSeconds;
            }

            return (broadcasts, seconds);
        }

        /// <summary>Completes when every client has every broadcast.</summary>
        public async Task<JsonObject> SendAsync(int rate, int count, double seconds)
        {
            var before = audience.Received;
            var sent = await instance.AskAsync("publish", new()
            {
                ["phase"] = 0,
                ["publisher"] = 0,
                ["size"] = settings.Size,
                ["rate"] = rate,
                ["concurrency"] = settings.Concurrency ?? 1,
                ["count"] = count,
                ["seconds"] = seconds,
            });
            await audience.WaitForAsync(before + ((long)sent["published"]! * audience.Count));
            return sent;
        }
    }
}
