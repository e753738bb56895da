using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Compares the time until a new instance is ready in a seat with that of a node that restarts on
/// its disk. Each is one of three, first with a small topic and then with a large one.
/// </summary>
internal sealed class SeatStart : ICase
{
    private const int DefaultMessages = 1_000_000;
    private const int Instances = 3;

    /// <summary>The messages that a node misses while it is down.</summary>
    private const int Missed = 100;

    private static readonly string[] DiskCommand = [.. Self.Command, ServiceWorker.Verb];
    private static readonly string[] SeatCommand = [.. DiskCommand, ServiceWorker.InSeat];

    public async Task RunAsync(Settings settings, Report report)
    {
        using var disks = new NodeCluster(settings, "-disks");
        using var seats = new NodeCluster(settings);
        var database = await seats.StartPostgresAsync(isShared: true);
        await disks.AddAsync(Instances, DiskCommand, _ => false);
        await seats.AddAsync(Instances, SeatCommand, _ => false);
        var large = settings.Count ?? DefaultMessages;
        foreach (var added in new[] { large / 1000, large - (large / 1000) })
        {
            await PublishAsync(disks, settings, added);
            await PublishAsync(seats, settings, added);
            List<double> onDisk = [], rolling = [], inNew = [], alone = [];
            for (var i = 0; i < settings.Repetitions; i++)
            {
                onDisk.Add(await RestartOneAsync(disks, DiskCommand, settings));
                rolling.Add(await RestartOneAsync(seats, SeatCommand, settings));
                inNew.Add(await RestartOneAsync(seats, SeatCommand, settings, newIn: database));
                alone.Add(await RestartAllAsync(seats, settings));
            }

            report.Add(new()
            {
                ["case"] = "seat-start",
                ["messages"] = await CountAsync(seats.Nodes[0]),
                ["disk_seconds"] = MedianOf(onDisk),
                ["disk_p99_seconds"] = TailOf(onDisk),
                ["seat_seconds"] = MedianOf(rolling),
                ["seat_p99_seconds"] = TailOf(rolling),
                ["ratio"] = Math.Round(MedianOf(rolling) / MedianOf(onDisk), 2),
                ["new_seat_seconds"] = MedianOf(inNew),
                ["new_seat_p99_seconds"] = TailOf(inNew),
                ["new_ratio"] = Math.Round(MedianOf(inNew) / MedianOf(onDisk), 2),
                ["first_seat_seconds"] = MedianOf(alone),
                ["first_seat_p99_seconds"] = TailOf(alone),
                ["first_ratio"] = Math.Round(MedianOf(alone) / MedianOf(onDisk), 2),
            });
        }
    }

    private static double MedianOf(List<double> values) =>
        Load.Percentile([.. values.Order()], 0.5);

    private static double TailOf(List<double> values) => Load.Percentile([.. values.Order()], 0.99);

    private static async Task<long> CountAsync(NodeProcess node) =>
        (long)(await node.AskAsync("status"))["messages"]!;

    /// <summary>
    /// The last instance is replaced while the others keep running. If a database is given, the
    /// vacant seats there are given to another application, so that the instance needs a new one.
    /// </summary>
    private static async Task<double> RestartOneAsync(
        NodeCluster cluster, string[] command, Settings settings, string? newIn = null)
    {
        const int Last = Instances - 1;
        await cluster.EndAsync(Last, isKilled: false);
        await PublishAsync(cluster, settings, Missed, running: Last);
        if (newIn is null)
        {
            return (await cluster.RestartAsync(Last, phase: 0, command: command)).ReadySeconds;
        }

        await OccupiedSeats.WaitUntilAtMostAsync(newIn, Instances - 1);
        await PostgresServer.QueryAsync(
            newIn,
            "UPDATE gossip_seats.seats SET application = 'retired' "
            + $"WHERE NOT ({OccupiedSeats.Condition})");
        return await StartWithAllAsync(cluster, Last, await CountAsync(cluster.Nodes[0]));
    }

    /// <summary>The first instance after a deployment has no running peer.</summary>
    private static async Task<double> RestartAllAsync(NodeCluster cluster, Settings settings)
    {
        await PublishAsync(cluster, settings, Missed);
        var expected = await CountAsync(cluster.Nodes[0]);
        await Task.WhenAll(
            Enumerable.Range(0, Instances).Select(i => cluster.EndAsync(i, isKilled: false)));
        List<double> seconds = [];
        while (seconds.Count < Instances)
        {
            seconds.Add(await StartWithAllAsync(cluster, seconds.Count, expected));
        }

        return seconds[0];
    }

    private static async Task<double> StartWithAllAsync(
        NodeCluster cluster, int index, long expected)
    {
        var node = await cluster.RestartAsync(index, phase: 0, command: SeatCommand);
        return await CountAsync(node) is var count && count == expected
            ? node.ReadySeconds
            : throw new BenchmarkException(
                $"A node was ready with {count} of {expected} messages.");
    }

    private static async Task PublishAsync(
        NodeCluster cluster, Settings settings, int count, int running = Instances)
    {
        var work = new Work(Concurrency: 1024) { Count = count, Seconds = 3600 };
        await cluster.Nodes[0].AskAsync("publish", new Load(cluster, settings).Question(0, work));
        var total = await CountAsync(cluster.Nodes[0]);
        foreach (var node in cluster.Nodes.Take(running))
        {
            await NodeCluster.UntilAsync(
                async () => await CountAsync(node) == total, TimeSpan.FromMinutes(10),
                "The messages were not replicated.");
        }
    }
}
