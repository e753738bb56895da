using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Storage.Shared;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Tests.Seats;

/// <summary>Instances without disks that share one database.</summary>
internal sealed class Instances(string database) : IAsyncDisposable
{
    public const string Topic = "orders";

    private readonly ConcurrentBag<GossipNode> _nodes = [];

    public string Database => database;

    public LoggedWarnings Warnings { get; init; } = new();

    public GossipOptions Options => new()
    {
        SharedDatabase = database,
        ApplicationName = "shop",
        Listen = "127.0.0.1:0",
        Times = RigDefaults.Times with { RoundInterval = TimeSpan.FromSeconds(0.2) },
    };

    public static async Task<Instances> CreateAsync(PostgresServer server) =>
        new(await server.CreateDatabaseAsync());

    public static SharedStore StoreOf(GossipNode node) =>
        node.Seats!.Store!;

    public static long SeatOf(GossipNode node) => node.Seats!.View.Own.Id;

    public static async Task<List<int>> ReadAsync(GossipNode node, int count, string topic = Topic)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        List<int> numbers = [];
        var options = new SubscribeOptions { Start = StartAt.Beginning };
        await foreach (var message in node.SubscribeAsync<Order>(topic, options, deadline.Token))
        {
            numbers.Add(message.Value.Number);
            if (numbers.Count == count)
            {
                break;
            }
        }

        return numbers;
    }

    public static async Task<long> CountAsync(GossipNode node, string topic = Topic) =>
        (await node.TopicsAsync()).Where(status => status.Name.Value == topic)
            .Sum(status => status.Statistics.Payloads);

    public static Task UntilAsync(Func<bool> condition, string what) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => what);

    public async Task<GossipNode> StartAsync(
        Func<GossipOptions, GossipOptions>? with = null, GossipDependencies? parts = null,
        TimeProvider? time = null)
    {
        parts ??= new();
        parts.Messages.Add<Order>("order");
        parts.Messages.Add<EventWriter.Written>("written");
        var node = await GossipNode.StartAsync(
            with?.Invoke(Options) ?? Options, parts, Warnings, time ?? TimeProvider.System);
        _nodes.Add(node);
        return node;
    }

    /// <summary>
    /// Lets an instance work alone in a seat of its own. The next instance takes another seat,
    /// which lacks that work.
    /// </summary>
    /// <returns>The seat that has the only copy.</returns>
    public async Task<long> LeaveInVacantSeatAsync(Func<GossipNode, Task> work)
    {
        var (worker, other) = (await StartAsync(), await StartAsync());
        await other.DisposeAsync();
        await work(worker);
        await worker.DisposeAsync();
        await AgeAsync(SeatOf(worker), "1 hour");
        return SeatOf(worker);
    }

    /// <summary>Moves the last use of a seat into the past.</summary>
    public async Task AgeAsync(long seat, string interval)
    {
        // A stop waits only briefly for the release, which would set the time again.
        var isHeld = "SELECT holder = occupant AND NOT is_released "
            + $"FROM gossip_seats.seats WHERE id = {seat}";
        await Cluster.UntilAsync(
            async () => await QueryAsync(isHeld) is false, () => "The seat is not released.");
        await QueryAsync(
            $"UPDATE gossip_seats.seats SET used_at = now() - interval '{interval}' "
            + $"WHERE id = {seat}");
    }

    public Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(database, sql);

    /// <summary>Returns statements that the driver can run, without the commands of psql.</summary>
    public async Task<string> DumpAsync(params string[] options)
    {
        var settings = new NpgsqlConnectionStringBuilder(database);
        string[] arguments =
            ["-h", settings.Host!, "-U", "gossip", "--inserts", .. options, settings.Database!];
        using var dump = Process.Start(
            new ProcessStartInfo(Path.Combine(PostgresServer.Programs!, "pg_dump"), arguments)
            {
                RedirectStandardOutput = true,
            })!;
        var lines = (await dump.StandardOutput.ReadToEndAsync()).Split('\n');
        await dump.WaitForExitAsync();
        Assert.Equal(0, dump.ExitCode);
        return string.Join('\n', lines.Where(line => !line.StartsWith('\\')));
    }

    public async Task<long> CountSeatsAsync() =>
        (long)(await QueryAsync("SELECT count(*) FROM gossip_seats.seats"))!;

    public async Task<long> CountTablesAsync() => (long)(await QueryAsync(
        "SELECT count(*) FROM pg_tables WHERE schemaname = 'gossip_seats'"))!;

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
}

internal sealed record Order(int Number);
