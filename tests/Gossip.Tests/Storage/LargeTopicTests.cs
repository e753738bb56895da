using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

/// <summary>No commit does work that grows with the size of a topic.</summary>
public sealed class LargeTopicTests : SqliteTestBase
{
    private const int EntryBytes = 250_000;
    private const int Entries = 160;
    private const long StepBytesMax = DeletionSteps.BytesMax + EntryBytes;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public async Task Retention_and_a_purge_delete_large_entries_in_several_commits(bool isPurged)
    {
        var clock = new ShiftedClock();
        await using var store = await SqliteStore.OpenAsync(Directory, Go);
        await using var cluster = new Cluster(new(), onDisk: false) { Time = _ => clock };
        var retention = new GossipRetentionOptions
        {
            Keep = TimeSpan.FromDays(1),
            ClockGrace = TimeSpan.FromDays(365),
            SweepInterval = TimeSpan.FromMilliseconds(100),
        };
        var node = await cluster.StartAsync("node", o => o with { Retention = retention }, store);
        for (var i = 0; i < Entries; i++)
        {
            await node.PublishAsync(Cluster.Topic, [new Payload(new byte[EntryBytes])], Go);
        }

        var sizes = new ConcurrentQueue<long>([StoredBytes()]);
        store.Writer.Committing = commit =>
        {
            commit();
            sizes.Enqueue(StoredBytes());
        };
        if (isPurged)
        {
            await node.PurgeTopicAsync(Cluster.Topic.Value, force: true);
        }
        else
        {
            clock.Skip(TimeSpan.FromDays(2));
        }

        await Cluster.UntilAsync(
            () => Task.FromResult(sizes.Last() < 2 * EntryBytes), () => $"{sizes.Last()} remain.");
        Assert.InRange(sizes.Zip(sizes.Skip(1), (a, b) => a - b).Max(), 1, StepBytesMax);
    }

    [Fact]
    [Slow]
    public async Task The_large_entries_of_a_left_topic_are_deleted_in_several_commits()
    {
        Log.PayloadBytes = EntryBytes;
        await FillAsync(Entries);
        await using var store = await OpenAsync();
        await ((ITopicRemovalStore)store).LeaveAsync(TopicRef.Public(Topic), Go);
        var before = StoredBytes();

        await store.Writer.DoAsync(
            (session, topics) =>
                session.Transact(() => SqlLeftTopics.DeleteSome(session, topics, Log.Topic)),
            Go);

        Assert.InRange(before - StoredBytes(), 1, StepBytesMax);
        await ((ITopicRemovalStore)store).DeleteLeftAsync(Go);
        Assert.Equal(0, StoredBytes());
    }

    [Theory]
    [InlineData(2101)]
    [InlineData(2090)]
    [InlineData(2048)]
    public async Task Closing_a_log_does_not_count_its_earlier_entries_again(long end)
    {
        await FillAsync(2100);
        await using var store = await OpenAsync();

        // A count that read these rows would give wrong statistics.
        await ExecuteAsync(store, "UPDATE entries SET size = 0, time = 0 WHERE seq < 1024");
        var closed = Log.Record(end - 1, end - 1, Log.ClosedAt(end));
        await store.CommitAsync(Log.Batch() with { Logs = [closed] }, 1, Go);

        Assert.Equal(
            LogStatistics.Sum([LogStatistics.Of(Log.Range(1, end - 1))]),
            await store.StatisticsAsync(Log.Topic, Go));
    }

    private long StoredBytes()
    {
        using var session = SqliteSession.OpenReader(DbFile);
        return (long)session.Scalar("SELECT coalesce(sum(size), 0) FROM entries")!;
    }
}
