using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs processes of the last release and of this build with shared databases.</summary>
[Slow]
[Row("G43")]
public sealed class SharedDatabaseUpgradeTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IDisposable
{
    private const string Topic = RunningBuild.PublicTopic;
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<string> _published = [];
    private readonly List<string> _unhandled = [];
    private string _database = "";

    public void Dispose() => _directory.Delete(recursive: true);

    [PostgresTheory]
    [WithRelease(Builds.LastRelease)]
    public async Task A_deployment_and_its_rollback_keep_the_messages_and_the_group(string release)
    {
        _database = await server.CreateDatabaseAsync();
        using var old = await StartAsync(release);
        await PublishAsync(old);
        await HandleAsync(old);
        using var added = await StartAsync(Builds.Current);
        await ExchangeAsync(old, added);

        // The current build takes the seat that the release has created.
        await PublishAsync(old);
        await old.StopAsync();
        await WaitForReadingAsync(reader: added, vacant: old);
        using var upgraded = await StartAsync(Builds.Current);
        Assert.Equal(old.Did, upgraded.Did);
        await ExchangeAsync(added, upgraded);

        // The release takes the seat that the current build has created, after a crash.
        await PublishAsync(added);
        await added.SignalAsync("KILL");
        await WaitForReadingAsync(reader: upgraded, vacant: added);
        using var reverted = await StartAsync(release);
        Assert.Equal(added.Did, reverted.Did);
        await ExchangeAsync(upgraded, reverted);

        // The release reads a seat in which the current build has left the only copies.
        await reverted.StopAsync();
        await WaitForReadingAsync(reader: upgraded, vacant: reverted);
        await PublishAsync(upgraded);
        await HandleAsync(upgraded);
        await PublishAsync(upgraded);
        await upgraded.StopAsync();
        await PreferSeatAsync(reverted);
        using var last = await StartAsync(release);
        Assert.Equal(reverted.Did, last.Did);
        await HandleAsync(last);
        Assert.Equal(2L, await QueryAsync("SELECT count(*) FROM gossip_seats.seats"));
    }

    [PostgresTheory]
    [WithRelease(Builds.LastRelease)]
    public async Task Instances_that_do_not_listen_connect_through_the_database(string release)
    {
        _database = await server.CreateDatabaseAsync();
        using var old = await StartAsync(release, listen: "none");
        using var added = await StartAsync(Builds.Current, listen: "none");

        await old.ExpectEqualRoundAsync(added);
        await added.ExpectEqualRoundAsync(old);
        await ExchangeAsync(old, added);
    }

    [PostgresTheory]
    [WithRelease(Builds.LastRelease, Builds.Current)]
    [WithRelease(Builds.Current, Builds.LastRelease)]
    public async Task Services_with_a_database_each_exchange_messages(
        string listening, string dialing)
    {
        using var shop = await StartServiceAsync(listening, "shop", dials: null);
        using var billing = await StartServiceAsync(dialing, "billing", shop);

        await ExchangeAsync(shop, billing);
    }

    private async Task<RunningBuild> StartServiceAsync(
        string build, string name, RunningBuild? dials) => await RunningBuild.StartAsync(
        build,
        Path.Combine(_directory.FullName, name),
        dials,
        $"gossip {{ shared-database = \"{await server.CreateDatabaseAsync()}\", "
            + $"application-name = {name}, member-secret = \"{Secret}\" }}");

    private Task<RunningBuild> StartAsync(string build, string listen = "127.0.0.1:0") =>
        RunningBuild.StartAsync(
            build,
            Path.Combine(_directory.FullName, Path.GetRandomFileName()),
            hocon: $"gossip {{ shared-database = \"{_database}\", application-name = shop }}",
            listen: listen);

    private async Task PublishAsync(RunningBuild node)
    {
        for (var count = 0; count < 5; count++)
        {
            var message = $"order {_published.Count + 1}";
            await node.PublishAsync(Topic, message);
            _published.Add(message);
            _unhandled.Add(message);
        }
    }

    private async Task ExchangeAsync(RunningBuild one, RunningBuild other)
    {
        await PublishAsync(one);
        await PublishAsync(other);
        await HandleAsync(one, other);
    }

    /// <summary>
    /// Checks that each node has all acknowledged messages and the progress of the group, and that
    /// the group gets exactly the messages that it has not finished.
    /// </summary>
    private async Task HandleAsync(params RunningBuild[] nodes)
    {
        var hasGroup = _unhandled.Count < _published.Count;
        foreach (var node in nodes)
        {
            await node.ExpectAsync(Topic, _published);
            if (hasGroup)
            {
                await node.UntilAsync("the progress", () => HasLagAsync(node, _unhandled.Count));
            }
        }

        var workers = Array.ConvertAll(nodes, node => new HttpWorker(node));
        var handled = workers.SelectMany(worker => worker.Handled);
        await nodes[^1].UntilAsync("that the group has finished", async () =>
        {
            await Task.WhenAll(workers.Select(worker => worker.WorkAsync()));
            return !_unhandled.Except(handled).Any()
                && !(await Task.WhenAll(nodes.Select(n => HasLagAsync(n, 0)))).Contains(false);
        });
        Assert.Empty(handled.Except(_unhandled));
        _unhandled.Clear();
    }

    private static async Task<bool> HasLagAsync(RunningBuild node, int lag) =>
        (await node.GetAsync("/groups"))["groups"]!.AsArray() is [{ } group]
        && (long)group["lag"]! == lag;

    private Task WaitForReadingAsync(RunningBuild reader, RunningBuild vacant) => reader.UntilAsync(
        "that the vacant seat was read",
        async () => await QueryAsync($"""
            SELECT true FROM gossip_seats.readings
                JOIN gossip_seats.seats own ON own.id = reader
                JOIN gossip_seats.seats vacant ON vacant.id = seat
            WHERE own.did = '{reader.Did}' AND vacant.did = '{vacant.Did}'
                AND readings.occupant = vacant.occupant AND '{Topic}' = ANY(topic_names)
            """) is true);

    /// <summary>An instance takes the seat that was used last.</summary>
    private Task<object?> PreferSeatAsync(RunningBuild former) => QueryAsync(
        "UPDATE gossip_seats.seats SET used_at = now() - interval '1 hour' "
        + $"WHERE did <> '{former.Did}'");

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);
}
