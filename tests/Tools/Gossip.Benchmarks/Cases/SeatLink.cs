using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures what connecting instances through their database costs, beside routes.
/// </summary>
internal sealed class SeatLink : ICase
{
    private const string Topic = "stock";
    private const int Instances = 3;
    private const int DefaultManyInstances = 10;
    private const int NotifyingClients = 4;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(10);
    private static readonly byte[] Payload = new byte[256];

    public async Task RunAsync(Settings settings, Report report)
    {
        foreach (var hasRoutes in new[] { true, false })
        {
            using var cluster = new NodeCluster(settings);
            var database = await cluster.StartPostgresAsync(isShared: true);
            List<GossipNode> nodes = [];
            try
            {
                report.Add(await MeasureAsync(nodes, database, hasRoutes, settings));
            }
            finally
            {
                await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
            }
        }
    }

    private static async Task<JsonObject> MeasureAsync(
        List<GossipNode> nodes, string database, bool hasRoutes, Settings settings)
    {
        var options = ServiceWorker.OptionsOfSeat(database);
        options = hasRoutes ? options : options with { Listen = null };
        await GrowAsync(nodes, Instances, options);
        var idle = await IdleStatements.CountAsync(settings);
        await nodes[1].StartResponderAsync<byte[], byte[]>(
            Topic, (request, _) => Task.FromResult(request.Value));
        await RequestAsync(nodes[0], settings.WarmUpSeconds, TimeSpan.Zero);
        var times = await RequestAsync(nodes[0], settings.Seconds, TimeSpan.Zero);
        var besideIdle = await NotifyAsync(database, settings.Seconds);
        var requests = RequestAsync(nodes[0], settings.Seconds, RequestInterval);
        var besideRequests = await NotifyAsync(database, settings.Seconds);
        await requests;
        await GrowAsync(nodes, settings.Count ?? DefaultManyInstances, options);
        return new()
        {
            ["case"] = "seat-link",
            ["connections"] = hasRoutes ? "routes" : "database",
            ["request_p50_ms"] = Math.Round(Load.Percentile([.. times.Order()], 0.5), 2),
            ["request_p99_ms"] = Math.Round(Load.Percentile([.. times.Order()], 0.99), 2),
            ["notify_commits_beside_idle"] = Math.Round(besideIdle),
            ["notify_commits_beside_requests"] = Math.Round(besideRequests),
            ["idle_statements"] = Math.Round(idle, 1),
            ["many_instances"] = nodes.Count,
            ["idle_statements_of_many"] = Math.Round(await IdleStatements.CountAsync(settings), 1),
        };
    }

    private static async Task GrowAsync(List<GossipNode> nodes, int count, GossipOptions options)
    {
        while (nodes.Count < count)
        {
            nodes.Add(await GossipNode.StartAsync(
                options, NullLoggerFactory.Instance, TimeProvider.System));
        }

        await NodeCluster.UntilAsync(
            () => Task.FromResult(
                nodes.TrueForAll(node => node.Status().PeersConnected >= count - 1)),
            TimeSpan.FromMinutes(3), "The instances are not connected.");
    }

    /// <summary>Returns the milliseconds of each request.</summary>
    private static async Task<List<double>> RequestAsync(
        GossipNode caller, double seconds, TimeSpan pause)
    {
        List<double> times = [];
        var watch = Stopwatch.StartNew();
        do
        {
            var began = watch.Elapsed;
            await caller.RequestAsync<byte[], byte[]>(Topic, Payload);
            times.Add((watch.Elapsed - began).TotalMilliseconds);
            await Task.Delay(pause, TimeProvider.System);
        }
        while (watch.Elapsed.TotalSeconds < seconds);
        return times;
    }

    /// <summary>Returns the commits a second of clients that insert a row and notify.</summary>
    private static async Task<double> NotifyAsync(string database, double seconds)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var create = source.CreateCommand("CREATE TABLE IF NOT EXISTS jobs(id serial)");
        await create.ExecuteNonQueryAsync();
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, NotifyingClients).Select(RepeatAsync));
        return counts.Sum() / watch.Elapsed.TotalSeconds;

        async Task<int> RepeatAsync(int client)
        {
            await using var job =
                source.CreateCommand($"INSERT INTO jobs DEFAULT VALUES; NOTIFY jobs, '{client}'");
            var count = 0;
            for (; watch.Elapsed.TotalSeconds < seconds; count++)
            {
                await job.ExecuteNonQueryAsync();
            }

            return count;
        }
    }
}
