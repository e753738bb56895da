using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures Gossip and other systems in turn, with the same publisher and the same subscribers.
/// For each number of callers, it publishes as fast as possible and then at a steady rate.
/// </summary>
internal sealed class Compare : ICase
{
    /// <summary>Short, because there are many systems and rows.</summary>
    public const double DefaultSeconds = 3;

    /// <summary>The JIT compiler optimizes in bursts, so a pause does not show that it is done.
    /// </summary>
    private const double DefaultWarmUpSeconds = 20;

    // Some systems never make a publisher wait, so a burst has a size as well as a duration.
    private const int BurstPayloadsMax = 100_000;
    private const int BurstBytesMax = 64 * 1024 * 1024;
    private const double BurstSecondsMax = 1;

    /// <summary>The other systems if none are named. A single row ends in a minute.</summary>
    public static string DefaultSystems(int? concurrency) => concurrency is null
        ? "gossip-peer,baseline,jetstream,jetstream-1,redis,nats,nats-1,pubsub"
        : "baseline";

    public async Task RunAsync(Settings settings, Report report)
    {
        var systems = ComparedSystem.WithReferences(settings.Against);
        if (settings.Publishers != 1 && systems.Any(system => system.HasOneSubscriber))
        {
            throw new BenchmarkException("A system with one subscriber needs --publishers 1.");
        }

        var counts = CallerCounts(settings);
        FlushDelay.Start(settings.FlushDelay);
        for (var i = 0; i < settings.Repetitions; i++)
        {
            // The order alternates, so that a machine that slows down favors no system.
            var rows = new Dictionary<ComparedSystem, List<JsonObject>>();
            foreach (var system in i % 2 == 0 ? Enumerable.Reverse(systems) : systems)
            {
                rows[system] = await MeasureAsync(system, counts, settings);
            }

            foreach (var system in systems)
            {
                rows[system].ForEach(row => AddRatios(row, rows[system.Reference]));
            }

            foreach (var row in systems.SelectMany(system => rows[system]).OrderBy(CallersOf))
            {
                report.Add(row);
            }
        }
    }

    /// <summary>Divides the figures of Gossip's row for as many callers by those of this row.
    /// </summary>
    internal static void AddRatios(JsonObject row, IEnumerable<JsonObject> reference)
    {
        var ours = reference.Single(other => CallersOf(other) == CallersOf(row));
        row["reference"] = (string)ours["system"]!;
        row["ratio"] = RatioOf("payloads_per_second");
        row["p50_ratio"] = RatioOf("p50_ms");
        row["p99_ratio"] = RatioOf("p99_ms");

        double RatioOf(string figure) =>
            Math.Round((double)ours[figure]! / (double)row[figure]!, 2);
    }

    /// <summary>The callers of each row, in ascending order.</summary>
    private static int[] CallerCounts(Settings settings)
    {
        var flood = Work.OpenCalls(settings.Size);
        int[] counts = settings.Only.Length > 0 ? [.. settings.Only.Select(ParseCallers)]
            : settings.Concurrency is { } chosen ? [chosen]
            : [1, Math.Min(32, flood), flood];
        return [.. counts.Distinct().Order()];
    }

    private static int ParseCallers(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var callers) && callers > 0
            ? callers
            : throw new BenchmarkException(
                $"For compare, --only takes numbers of callers, such as 1,32, and not '{text}'.");

    private static int CallersOf(JsonObject row) => (int)row["callers"]!;

    private static async Task<List<JsonObject>> MeasureAsync(
        ComparedSystem system, int[] counts, Settings settings)
    {
        using var cluster = new NodeCluster(settings);
        await system.StartAsync(cluster, system.NodesFor(settings.Nodes));
        var load = new Load(cluster, settings);
        var rows = new List<JsonObject>();
        foreach (var callers in system.HasReceipts ? counts : counts[^1..])
        {
            rows.Add(await MeasureRowAsync(system, callers, cluster, load, settings));
        }

        FlushDelay.CheckReaches(cluster.Processes, settings.FlushDelay);
        return rows;
    }

    private static async Task<JsonObject> MeasureRowAsync(
        ComparedSystem system, int callers, NodeCluster cluster, Load load, Settings settings)
    {
        // Without receipts a call only fills a buffer, and several would queue at its lock.
        var burst = new Work(system.HasReceipts ? callers : 1)
        {
            Count = settings.Count ?? Math.Min(BurstPayloadsMax, BurstBytesMax / settings.Size),
            Seconds = Math.Min(BurstSecondsMax, settings.Seconds),
        };
        var warmUp = await RepeatAsync(load, burst, settings.WarmUp ?? DefaultWarmUpSeconds);
        var bursts = await RepeatAsync(load, burst, settings.Seconds);
        var before = await cluster.ReadDatabaseCostAsync();
        var paced = await load.RunAsync(
            new Work(burst.Concurrency) { Rate = settings.Rate, Seconds = settings.Seconds });
        var latencies = await load.LatenciesAsync();
        var cost = (await cluster.ReadDatabaseCostAsync())?.Since(before!, paced.Published);
        var deliveries = (double)Math.Max(1, bursts.Sum(b => b.Received));
        JsonObject row = new()
        {
            ["case"] = "compare",
            ["system"] = system.Name,
            ["callers"] = callers,
            ["nodes"] = system.NodesFor(settings.Nodes),
            ["subscribers"] = paced.Nodes,
            ["flush_delay_ms"] = settings.FlushDelay.TotalMilliseconds,
            ["size"] = settings.Size,
            ["payloads_per_second"] =
                Math.Ceiling(bursts.Sum(b => b.Published) / bursts.Sum(b => b.Seconds)),
            ["cpu_seconds_per_1000_deliveries"] =
                Math.Round(1000 * bursts.Sum(b => b.Taken.CpuSeconds) / deliveries, 5),
            ["wire_bytes_per_delivery"] = Math.Round(bursts.Average(b => b.WirePerDelivery)),
            ["disk_bytes_per_delivery"] =
                Math.Round(bursts.Sum(b => b.Taken.DiskBytes) / deliveries),
            ["rate"] = settings.Rate,
            ["p50_ms"] = Load.Percentile(latencies, 0.5),
            ["p99_ms"] = Load.Percentile(latencies, 0.99),
            ["lost"] = bursts.Sum(b => b.Lost) + paced.Lost,
            ["warm_up_seconds"] = Math.Round(warmUp.Sum(phase => phase.Taken.Seconds), 1),
            ["memory_bytes_max"] = cluster.Processes.Sum(Machine.MemoryBytesMax),
        };
        if (cost is not null)
        {
            row["table_bytes"] = Math.Round(cost.TableBytes);
            row["wal_bytes"] = Math.Round(cost.LogBytes);
            row["statements"] = Math.Round(cost.Statements, 1);
        }

        return row;
    }

    private static async Task<List<Phase>> RepeatAsync(Load load, Work burst, double seconds)
    {
        var phases = new List<Phase>();
        while (phases.Sum(phase => phase.Taken.Seconds) < seconds)
        {
            phases.Add(await load.RunAsync(burst));
        }

        return phases;
    }
}
