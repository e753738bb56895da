using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Cases;

/// <summary>Measures what further instances cost their shared database.</summary>
internal sealed class SeatCost : ICase
{
    private const int DefaultMessages = 1000;
    private const int MessageBytes = 500;
    private const int InstancesMax = 10;

    /// <summary>So slow that messages do not share commits, which is the expensive case.</summary>
    private const double PerSecond = 50;

    public async Task RunAsync(Settings settings, Report report)
    {
        var server = new PostgresServer { UsesFsync = true };
        await server.InitializeAsync();
        try
        {
            await DatabaseCost.EnableAsync(server);

            // The write-ahead log belongs to the whole server, so nothing else may write to it.
            await server.ConfigureAsync("autovacuum", "off");
            await server.ConfigureAsync("checkpoint_timeout", "1d");
            OtherBuild?[] builds = settings.Builds is [var other, ..] ? [null, new(other)] : [null];
            if (settings.Only is [] || settings.Only.Contains("bytes"))
            {
                foreach (var build in builds)
                {
                    await CompareBytesAsync(server, build, settings, report);
                }
            }

            if (settings.Only is [] || settings.Only.Contains("standby"))
            {
                report.Add(await CompareRatesAsync(server, builds, settings));
            }
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    private static async Task CompareBytesAsync(
        PostgresServer server, OtherBuild? build, Settings settings, Report report)
    {
        var count = settings.Count ?? DefaultMessages;
        DatabaseCost? alone = null;
        foreach (var instances in new[] { 1, 3, InstancesMax })
        {
            var database = await server.CreateDatabaseAsync();
            var service = await StartAsync(database, build, instances);
            await using var stop = (IAsyncDisposable)service;
            await service.JoinGroupAsync();

            // The first rows of a table or an index cost whole pages.
            await service.PublishAndHandleAsync(100, MessageBytes, PerSecond);
            var before = await DatabaseCost.ReadAsync(database);
            await service.PublishAndHandleAsync(count, MessageBytes, PerSecond);
            var cost = (await DatabaseCost.ReadAsync(database)).Since(before, count);
            alone ??= cost;
            report.Add(new()
            {
                ["case"] = "seat-cost",
                ["build"] = build is null ? "present" : "other",
                ["instances"] = instances,
                ["table_bytes"] = Math.Round(cost.TableBytes),
                ["table_ratio"] = Math.Round(cost.TableBytes / alone.TableBytes, 2),
                ["wal_bytes"] = Math.Round(cost.LogBytes),
                ["wal_ratio"] = Math.Round(cost.LogBytes / alone.LogBytes, 2),
                ["statements"] = Math.Round(cost.Statements, 1),
            });
        }
    }

    private static async Task<JsonObject> CompareRatesAsync(
        PostgresServer server, OtherBuild?[] builds, Settings settings)
    {
        var standby = await server.CreateStandbyAsync();
        try
        {
            await server.ConfigureAsync("synchronous_standby_names", "*");
            List<double> rates = [];

            // One build runs at a time, because the server has connections for only one.
            foreach (var build in builds)
            {
                var database = await server.CreateDatabaseAsync();
                var service = await StartAsync(database, build, InstancesMax);
                await using var stop = (IAsyncDisposable)service;
                await PublishAsync(service, settings.WarmUpSeconds);
                rates.Add(await PublishAsync(service, settings.Seconds * settings.Repetitions));
            }

            return new()
            {
                ["case"] = "seat-cost",
                ["load"] = $"{InstancesMax} instances, synchronous standby",
                ["per_second"] = Math.Round(rates[0], 1),
                ["ratio"] = rates is [var own, var other] ? Math.Round(own / other, 2) : null,
            };
        }
        finally
        {
            await standby.DisposeAsync();
        }

        static Task<double> PublishAsync(dynamic service, double seconds) =>
            service.PublishAsync(InstancesMax, InstancesMax, false, seconds);
    }

    private static async Task<dynamic> StartAsync(string database, OtherBuild? build, int instances)
    {
        dynamic service = build?.Create(typeof(SeatService)) ?? new SeatService();
        await service.StartAsync(database, topics: 1, instances: instances);
        return service;
    }
}
