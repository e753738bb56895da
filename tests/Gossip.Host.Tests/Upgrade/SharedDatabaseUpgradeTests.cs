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
    private List<string> _published = [];
    private List<string> _unhandled = [];
    private string _database = "";

    public void Dispose() => _directory.Delete(recursive: true);

    [PostgresTheory]
    [Row("G56")]
    [WithRelease(Builds.LastRelease)]
    public async Task A_rolling_upgrade_under_load_keeps_the_messages_and_the_group(string release)
    {
        _database = await server.CreateDatabaseAsync();
        using var old = await StartAsync(release);
        await PublishAsync(old);
        await HandleAsync(old);
        using var added = await StartDuringLoadAsync(old);
        await ExchangeAsync(old, added);

        // The successor leaves the vacant seat to the release, which may have to return to it.
        await PublishAsync(old);
        await old.StopAsync();
        using var upgraded = await StartDuringLoadAsync(added);
        Assert.NotEqual(old.Did, upgraded.Did);
        await ExchangeAsync(added, upgraded);

        // The release does not take the seat that was used last, because that is a new one.
        await PublishAsync(added);
        await added.StopAsync();
        using var reverted = await StartAsync(release);
        Assert.Equal(old.Did, reverted.Did);
        await ExchangeAsync(upgraded, reverted);

        // A frozen instance receives nothing, so the last messages are only in the release's seat.
        await upgraded.SignalAsync("STOP");
        await PublishAsync(reverted);
        await reverted.SignalAsync("KILL");
        await upgraded.SignalAsync("KILL");
        using var last = await StartAsync(Builds.Current);
        await HandleAsync(last);
        Assert.Equal((long)_published.Count, await QueryAsync($"""
            SELECT sum(payload_count)::bigint FROM gossip_seats.entries
            WHERE topic = (SELECT number FROM gossip_seats.topics WHERE name = '{Topic}')
            """));
        Assert.Equal("13 100 100", await QueryAsync(
            "SELECT string_agg(format::text, ' ' ORDER BY id) FROM gossip_seats.seats"));
    }

    [PostgresTheory]
    [Row("G56")]
    [WithRelease(Builds.LastRelease)]
    public async Task The_backup_undoes_an_upgrade_and_can_be_upgraded_again(string release)
    {
        _database = await server.CreateDatabaseAsync();
        var backup = Path.Combine(_directory.FullName, "backup.sql");
        using var old = await StartAsync(release);
        await PublishAsync(old);
        await HandleAsync(old);
        await PublishAsync(old);
        await old.StopAsync();

        // Like pg_restore --clean, loading it leaves the tables that are created after it.
        await PostgresDump.SaveAsync(_database, backup, "--clean", "--table=gossip_seats.*");
        var (published, unhandled) = (_published.ToArray(), _unhandled.ToArray());
        using var upgraded = await StartAsync(Builds.Current);
        await PublishAsync(upgraded);
        await HandleAsync(upgraded);
        await upgraded.StopAsync();

        await PostgresDump.LoadAsync(_database, backup);
        (_published, _unhandled) = ([.. published], [.. unhandled]);
        using var reverted = await StartAsync(release);
        Assert.Equal(old.Did, reverted.Did);
        await HandleAsync(reverted);
        await PublishAsync(reverted);
        await reverted.StopAsync();

        using var again = await StartAsync(Builds.Current);
        await HandleAsync(again);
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

    private async Task<RunningBuild> StartDuringLoadAsync(RunningBuild publisher)
    {
        var start = StartAsync(Builds.Current);
        try
        {
            // The limit keeps the backlog small on a slow machine.
            for (var round = 0; round < 40 && !start.IsCompleted; round++)
            {
                await PublishAsync(publisher);
                await Task.Delay(TimeSpan.FromMilliseconds(250), TimeProvider.System);
            }
        }
        catch
        {
            (await start).Dispose();
            throw;
        }

        return await start;
    }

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

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);
}
