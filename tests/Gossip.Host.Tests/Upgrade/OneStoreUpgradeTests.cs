using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Replaces processes of release 0.6.0 by instances that use one store.</summary>
[Slow]
[Row("G56")]
public sealed class OneStoreUpgradeTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IDisposable
{
    private const string Topic = RunningBuild.PublicTopic;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<string> _published = [];
    private string _database = "";

    public void Dispose() => _directory.Delete(recursive: true);

    [PostgresTheory]
    [WithRelease("7d59997a")]
    public async Task A_rolling_upgrade_under_load_keeps_the_messages_and_the_group(string release)
    {
        _database = await server.CreateDatabaseAsync();
        using var first = await StartAsync(release);
        var worker = new HttpWorker(first);
        await PublishAsync(first);
        await first.UntilAsync("that the group has finished", async () =>
        {
            await worker.WorkAsync();
            return worker.Handled.Count == _published.Count && await worker.FigureAsync("lag") == 0;
        });
        await worker.LeaveAsync();

        await using var added = await DuringLoadAsync(first, StartNewAsync());
        await PublishAsync(added);
        await first.ExpectAsync(Topic, _published);

        // The release still starts beside the shared tables, and takes no seat that uses them.
        using var second = await StartAsync(release);
        await second.ExpectAsync(Topic, _published);
        await first.StopAsync();
        await using var other = await DuringLoadAsync(second, StartNewAsync());
        await PublishAsync(other);
        await PublishAsync(second);
        await second.SignalAsync("KILL");

        ConcurrentDictionary<string, bool> handled = [];
        await using var joined = await other.Groups.JoinAsync<string>(
            Topic, HttpWorker.Group, (order, _) => Task.FromResult(handled[order.Value] = true));
        await ReleaseHub.UntilAsync(
            "the group has handled the rest",
            () => handled.Count >= _published.Count - worker.Handled.Count);
        Assert.Equal(_published.Except(worker.Handled).Order(), handled.Keys.Order());
        Assert.Equal((long)_published.Count, await QueryAsync($"""
            SELECT sum(payload_count)::bigint FROM gossip_seats.entries
            WHERE topic = (SELECT number FROM gossip_seats.topics WHERE name = '{Topic}')
            """));
        Assert.Equal("13 100 13 100", await QueryAsync(
            "SELECT string_agg(format::text, ' ' ORDER BY id) FROM gossip_seats.seats"));
    }

    private Task<RunningBuild> StartAsync(string build) => RunningBuild.StartAsync(
        build,
        Path.Combine(_directory.FullName, Path.GetRandomFileName()),
        hocon: $"gossip {{ shared-database = \"{_database}\", application-name = shop }}");

    private Task<GossipNode> StartNewAsync() => GossipNode.StartAsync(
        new()
        {
            SharedDatabase = _database,
            Network = RigDefaults.Network,
            ApplicationName = "shop",
            Listen = "127.0.0.1:0",
        },
        new() { UsesOneStore = true }, NullLoggerFactory.Instance, TimeProvider.System);

    private async Task<GossipNode> DuringLoadAsync(RunningBuild publisher, Task<GossipNode> start)
    {
        while (!start.IsCompleted)
        {
            await PublishAsync(publisher);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }

        return await start;
    }

    private Task PublishAsync(RunningBuild node) =>
        PublishAsync(message => node.PublishAsync(Topic, message));

    private Task PublishAsync(GossipNode node) =>
        PublishAsync(message => node.PublishAsync(Topic, message));

    private async Task PublishAsync(Func<string, Task> publish)
    {
        for (var count = 0; count < 5; count++)
        {
            _published.Add($"order {_published.Count + 1}");
            await publish(_published[^1]);
        }
    }

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);
}
