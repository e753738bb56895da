using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Deploys instances with a shared database again and again, in this process. It fails if the
/// numbers of seats, peers or tables exceed those of the first ten deployments.
/// </summary>
internal sealed class Deployments : ICase
{
    private const int DefaultCount = 200;
    private const int Baseline = 10;

    /// <summary>The other deployments replace one instance at a time.</summary>
    private const int AllAtOnceEvery = 5;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly List<GossipNode> _running = [];
    private string _database = "";
    private int _published;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        _database = await cluster.StartPostgresAsync(isShared: true);
        try
        {
            await StartAsync(settings.Nodes);
            await DeployAsync(settings.Count ?? DefaultCount, report);
        }
        finally
        {
            await StopAsync(_running.Count);
        }
    }

    private async Task DeployAsync(int count, Report report)
    {
        List<Counts> history = [];
        for (var number = 1; number <= count; number++)
        {
            await (number % AllAtOnceEvery == 0 ? ReplaceAllAsync() : ReplaceEachAsync());
            history.Add(await CountAsync());
            if (number == Baseline || number == count)
            {
                report.Add(new()
                {
                    ["case"] = "deployments",
                    ["deployments"] = number,
                    ["seats"] = Counts.HighestOf(history).Seats,
                    ["tables"] = Counts.HighestOf(history).Tables,
                    ["peers"] = Counts.HighestOf(history).Peers,
                    ["messages"] = _published,
                });
            }
        }

        var first = Counts.HighestOf([.. history.Take(Baseline)]);
        var all = Counts.HighestOf(history);
        if (all != first)
        {
            throw new BenchmarkException($"The counts have grown from {first} to {all}.");
        }
    }

    private async Task ReplaceEachAsync()
    {
        for (var left = _running.Count; left > 0; left--)
        {
            await StartAsync(1);
            await StopAsync(1);
        }
    }

    private async Task ReplaceAllAsync()
    {
        var count = _running.Count;
        await StopAsync(count);
        await StartAsync(count);
    }

    private async Task StartAsync(int count)
    {
        var started = await Task.WhenAll(Enumerable.Range(0, count).Select(_ =>
            GossipNode.StartAsync(
                ServiceWorker.OptionsOfSeat(_database), NullLoggerFactory.Instance,
                TimeProvider.System)));
        _running.AddRange(started);
        await Task.WhenAll(started.Select(ServiceWorker.WaitUntilReadyAsync));
    }

    /// <summary>Each of the oldest instances publishes a message just before it stops.</summary>
    private async Task StopAsync(int count)
    {
        var oldest = _running[..count];
        _running.RemoveRange(0, count);
        _published += count;
        await Task.WhenAll(oldest.Select(async node =>
        {
            await using (node)
            {
                await node.PublishAsync(ServiceWorker.Topic, "order");
            }
        }));
        await OccupiedSeats.WaitUntilAtMostAsync(_database, _running.Count);
    }

    /// <summary>Waits until the instances have all messages, and list only each other.</summary>
    private async Task<Counts> CountAsync()
    {
        var peers = 0;
        foreach (var node in _running)
        {
            await NodeCluster.UntilAsync(
                async () => await ServiceWorker.CountMessagesAsync(node) == _published,
                Deadline, "An instance lacks messages.");
            await NodeCluster.UntilAsync(
                () => Task.FromResult((peers = node.Peers().Length) == _running.Count - 1),
                Deadline, "An instance lists a peer that is not running.");
        }

        return new(
            await CountRowsAsync("gossip_seats.seats"),
            await CountRowsAsync("pg_tables WHERE schemaname = 'gossip_seats'"), peers);
    }

    private async Task<long> CountRowsAsync(string rows) =>
        (long)(await PostgresServer.QueryAsync(_database, $"SELECT count(*) FROM {rows}"))!;

    private sealed record Counts(long Seats, long Tables, int Peers)
    {
        public static Counts HighestOf(List<Counts> all) =>
            new(all.Max(c => c.Seats), all.Max(c => c.Tables), all.Max(c => c.Peers));
    }
}
