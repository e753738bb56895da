using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Tests.Releases;

/// <summary>
/// Starts instances in the database of the fixture "services". Seats 1 and 2 belong to "shop", and
/// 3 and 4 to "billing". Seats 1 and 3 are vacant, and the instances of the others were killed. The
/// release writer compiles this file too.
/// </summary>
internal sealed class ReleaseServices(string database, ReleaseClock clock)
{
    public const string Shop = "shop";
    public const string Billing = "billing";

    /// <summary>Both applications have this topic, and keep different parts of it.</summary>
    public const string Orders = "orders";

    /// <summary>"shop" has room for three orders of this length, and "billing" for six.</summary>
    public const int OrderLength = 20_000;

    public ReleaseClock Clock => clock;

    public string Listen { get; init; } = "127.0.0.1:0";

    /// <summary>Replaces the ordinary start of a node.</summary>
    public Func<GossipOptions, TimeProvider, Task<GossipNode>>? Start { get; init; }

    /// <summary>Prepares a loaded dump, so that instances take the seats in the order of their ids.
    /// </summary>
    public static async Task<ReleaseServices> OpenAsync(
        string database, Func<GossipOptions, TimeProvider, Task<GossipNode>>? start = null)
    {
        // The server's clock decides which seat is taken, and deletes one that is a day old.
        var services = new ReleaseServices(database, new()) { Start = start };
        await services.QueryAsync("""
            UPDATE gossip_seats.seats
            SET used_at = now() - id * interval '1 hour', renewed_at = now() - interval '1 hour'
            """);
        return services;
    }

    public Task<GossipNode> StartAsync(string application) => (Start ?? StartAsync)(
        new GossipOptions
        {
            SharedDatabase = database,
            Network = "fixture",
            ApplicationName = application,
            NodeName = application,
            Listen = Listen,
            Topics = [new(Orders)],
            Retention = new()
            {
                TopicBytesMax = application == Shop ? 70_000 : 130_000,
                Keep = TimeSpan.FromDays(application == Shop ? 7 : 30),
                Grace = TimeSpan.Zero,
                SweepInterval = TimeSpan.FromSeconds(0.5),
            },
            Times = new() { AcksTimeout = ReleaseHub.Patience, StopTimeout = ReleaseHub.Patience },
        },
        clock);

    public async Task<object?> QueryAsync(string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private static Task<GossipNode> StartAsync(GossipOptions options, TimeProvider time) =>
        GossipNode.StartAsync(options, NullLoggerFactory.Instance, time, default);
}
