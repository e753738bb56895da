using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures what catching up with a shared database costs: the rates with and without partition
/// keys, and the statements of idle instances. Another build takes turns with the present one.
/// </summary>
internal sealed class SeatKeys : ICase
{
    private const int DefaultIdleTopics = 2000;

    private static readonly (string Name, Func<dynamic, double, Task<double>> Run)[] Loads =
    [
        ("1 caller", (service, seconds) => service.PublishAsync(1, 1, false, seconds)),
        ("1 caller, key", (service, seconds) => service.PublishAsync(1, 1, true, seconds)),
        ("32 callers", (service, seconds) => service.PublishAsync(32, 1, false, seconds)),
        ("32 callers, keys", (service, seconds) => service.PublishAsync(32, 1, true, seconds)),
        ("3 instances, keys", (service, seconds) => service.PublishAsync(3, 3, true, seconds)),
        ("3 instances, 33 callers, keys",
            (service, seconds) => service.PublishAsync(33, 3, true, seconds)),
        ("MQTT", (service, seconds) => service.PublishByMqttAsync(20, seconds)),
    ];

    private int _databases;

    public async Task RunAsync(Settings settings, Report report)
    {
        using var cluster = new NodeCluster(settings);
        var server = await cluster.StartPostgresAsync(isShared: true);
        var other = settings.Builds is [var folder, ..] ? new OtherBuild(folder) : null;
        OtherBuild?[] builds = other is null ? [null] : [null, other];
        if (settings.Only is [] || settings.Only.Contains("rates"))
        {
            await CompareRatesAsync(server, builds, settings, report);
        }

        if (settings.Only is [] || settings.Only.Contains("idle"))
        {
            var topics = settings.Count ?? DefaultIdleTopics;
            List<double> rates = [];
            foreach (var build in builds)
            {
                await using var service = await StartAsync(server, build, topics);
                rates.Add(await IdleStatements.CountAsync(settings));
            }

            report.Add(Describe($"idle statements, {topics} topics", [[.. rates]]));
        }
    }

    /// <summary>Each round has the rate of the present build, and then that of the other.</summary>
    private static JsonObject Describe(string load, List<double[]> rounds)
    {
        JsonObject figures = new()
        {
            ["case"] = "seat-keys",
            ["load"] = load,
            ["per_second"] = Math.Round(MedianOf(round => round[0]), 1),
        };
        if (rounds[0].Length > 1)
        {
            figures["other_per_second"] = Math.Round(MedianOf(round => round[1]), 1);
            figures["ratio"] = Math.Round(MedianOf(round => round[0] / round[1]), 2);
        }

        return figures;

        double MedianOf(Func<double[], double> figure) =>
            Load.Percentile([.. rounds.Select(figure).Order()], 0.5);
    }

    private static async Task<double[]> RunEachAsync(
        List<IAsyncDisposable> services, Func<dynamic, double, Task<double>> run, double seconds)
    {
        List<double> rates = [];
        foreach (var service in services)
        {
            rates.Add(await run(service, seconds));
        }

        return [.. rates];
    }

    private async Task CompareRatesAsync(
        string server, OtherBuild?[] builds, Settings settings, Report report)
    {
        List<IAsyncDisposable> services = [];
        try
        {
            foreach (var build in builds)
            {
                services.Add(await StartAsync(server, build, topics: 1));
            }

            await RunEachAsync(services, Loads[1].Run, settings.WarmUpSeconds);
            foreach (var (name, run) in Loads)
            {
                await RunEachAsync(services, run, settings.Seconds);
                List<double[]> rounds = [];
                while (rounds.Count < settings.Repetitions)
                {
                    rounds.Add(await RunEachAsync(services, run, settings.Seconds));
                }

                report.Add(Describe(name, rounds));
            }
        }
        finally
        {
            await Task.WhenAll(services.Select(service => service.DisposeAsync().AsTask()));
        }
    }

    private async Task<IAsyncDisposable> StartAsync(string server, OtherBuild? build, int topics)
    {
        var name = $"service{++_databases}";
        await PostgresServer.QueryAsync(server, $"CREATE DATABASE {name}");
        var database = new NpgsqlConnectionStringBuilder(server) { Database = name };
        dynamic service = build?.Create(typeof(SeatService)) ?? new SeatService();
        await service.StartAsync(database.ConnectionString, topics, instances: 3);
        return service;
    }
}
