using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Library;

/// <summary>The lag in messages and as an age, which every store must give alike.</summary>
public abstract class BacklogSuite : IAsyncLifetime
{
    private readonly WallClock _clock = new();
    private readonly Cluster _cluster;

    protected BacklogSuite(bool onDisk) =>
        _cluster = new(new MemoryNetwork(), onDisk) { Time = _ => _clock };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [StoreFact]
    public async Task A_subscription_counts_messages_through_acknowledgements_and_removals()
    {
        var node = await StartAsync(_cluster);
        var billing = await node.SubscribeAsync(Cluster.Topic, "billing");
        await ExpectAsync(MeasureAsync, 0, 0);
        for (var i = 0; i < 40; i++)
        {
            await PublishAsync(node, 500, null);
        }

        await ExpectAsync(MeasureAsync, 20_000, 40);
        Assert.Equal(40, await billing.LagAsync());
        await billing.ResetAsync(11, 99);
        await ExpectAsync(MeasureAsync, 14_900, 30);
        await PublishAsync(node, 7, null);
        await ExpectAsync(MeasureAsync, 14_907, 31);
        await billing.ResetAsync(0);
        await ExpectAsync(MeasureAsync, 20_007, 41);
        var oldest = (await node.ReadAsync(Cluster.Topic, 0, 1))[0].Entry;
        await node.EraseAsync(oldest.Id, force: true);
        await ExpectAsync(MeasureAsync, 19_507, 40);
        await node.PurgeTopicAsync("news", force: true);
        await ExpectAsync(MeasureAsync, 0, 0);

        async Task<Backlog?> MeasureAsync() => (await node.AllSubscriptionsAsync())[0].Backlog;
    }

    [StoreFact]
    public async Task A_group_counts_only_the_messages_of_the_keys_that_are_behind()
    {
        var node = await StartAsync(_cluster);
        await PublishAsync(node, 30, "quick");
        await PublishAsync(node, 200, "slow");
        await PublishAsync(node, 50, "quick");
        await node.Groups.ResetAsync("news", "g", StartAt.Beginning);
        await ExpectAsync(MeasureAsync, 280, 3);

        using var release = new SemaphoreSlim(0);
        await using var worker = await node.Groups.JoinAsync<string>(
            "news", "g",
            (message, stop) =>
                message.Value == "slow" ? release.WaitAsync(stop) : Task.CompletedTask,
            new() { JoinTimeout = TimeSpan.Zero });

        await ExpectAsync(MeasureAsync, 200, 2);
        release.Release(200);
        await ExpectAsync(MeasureAsync, 0, 0);

        async Task<Backlog?> MeasureAsync() => (await node.Groups.FindAsync("news", "g"))?.Backlog;
    }

    private protected virtual Task<GossipNode> StartAsync(Cluster cluster) =>
        cluster.StartAsync("a", null);

    private static async Task ExpectAsync(Func<Task<Backlog?>> measure, long messages, int seconds)
    {
        var expected = new Backlog(messages, TimeSpan.FromSeconds(seconds));
        Backlog? found = null;
        await Cluster.UntilAsync(
            async () => (found = await measure()) == expected, () => $"{found}, not {expected}");
    }

    /// <summary>Publishes one entry, and lets a second pass.</summary>
    private async Task PublishAsync(GossipNode node, int messages, string? key)
    {
        await node.PublishManyAsync(
            "news", Enumerable.Repeat(key ?? "text", messages), new() { PartitionKey = key });
        _clock.AddSecond();
    }

    private sealed class WallClock : TimeProvider
    {
        private long _seconds = System.GetUtcNow().ToUnixTimeSeconds();

        public void AddSecond() => Interlocked.Increment(ref _seconds);

        public override DateTimeOffset GetUtcNow() =>
            DateTimeOffset.FromUnixTimeSeconds(Interlocked.Read(ref _seconds));
    }
}

[Slow]
public sealed class SqliteBacklogTests() : BacklogSuite(onDisk: true);

[Slow]
public sealed class MemoryBacklogTests() : BacklogSuite(onDisk: false);

[Slow]
public sealed class PostgresBacklogTests(PostgresServer server)
    : BacklogSuite(onDisk: true), IClassFixture<PostgresServer>
{
    private protected override async Task<GossipNode> StartAsync(Cluster cluster)
    {
        var database = await server.CreateDatabaseAsync();
        return await cluster.StartAsync("a", options => options with { Database = database });
    }
}
