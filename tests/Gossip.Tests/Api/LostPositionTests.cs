using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage.Keys;
using Gossip.Actors.Storage.Sql;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Library;

/// <summary>A position from a history that the store has lost never names another entry.</summary>
[Row("E5")]
[Slow]
public sealed class LostPositionTests : SqliteTestBase
{
    [Fact]
    public async Task Positions_given_out_after_a_backup_are_refused_after_its_restore()
    {
        await using var cluster = new Cluster();
        var (backup, later) = (cluster.DirectoryOf("backup.zip"), new TopicName("later"));
        var node = await cluster.StartAsync("original", null);
        await PublishAsync(node, Cluster.Topic, 1);
        await (await node.SubscribeAsync(Cluster.Topic, "billing", Go)).AcknowledgeAsync(1, Go);
        GossipBackup.Write(cluster.DirectoryOf("original"), backup, null, Go);
        var lost = await PublishAsync(node, Cluster.Topic, 2);
        await node.JoinAsync(later, Go);
        var lostInLater = await PublishAsync(node, later, 1);

        // The second restore of the same backup also loses what followed the first.
        foreach (var name in new[] { "first", "second" })
        {
            await cluster.StopAsync(node);
            GossipBackup.Restore(backup, cluster.DirectoryOf(name), null, Go);
            node = await cluster.StartAsync(name, null);
            var last = await PublishAsync(node, Cluster.Topic, 3);
            await node.JoinAsync(later, Go);
            await PublishAsync(node, later, 2);

            var billing = await node.SubscribeAsync(Cluster.Topic, "billing", Go);
            await RefusedAsync(() => node.ReadAsync(Cluster.Topic, lost, 9, Go));
            await RefusedAsync(() => node.ReadAsync(later, lostInLater, 9, Go));
            await RefusedAsync(() => billing.AcknowledgeAsync(lost, Go));
            Assert.Equal(3, await billing.LagAsync(Go));
            Assert.Equal(4, (await Cluster.StatusAsync(node)).Delivered);

            // A stream that resumes inside an entry reads after the position before it.
            foreach (var after in new[] { billing.Position, last - 3 })
            {
                var page = await node.ReadAsync(Cluster.Topic, after, 9, Go);
                Assert.Equal([last - 2, last - 1, last], page.Select(entry => entry.Position));
                Assert.All(page, entry => Assert.Null(entry.Missed));
            }

            lost = last;
        }
    }

    [Fact]
    public async Task A_key_whose_store_is_lost_skips_positions_and_an_unused_key_does_not()
    {
        await using var cluster = new Cluster();
        KeyFile.LoadOrCreate(cluster.DirectoryOf("a")).Dispose();
        var node = await cluster.StartAsync("a", null);
        Assert.Equal(1, await PublishAsync(node, Cluster.Topic, 1));
        await cluster.StopAsync(node);

        Array.ForEach(
            System.IO.Directory.GetFiles(cluster.DirectoryOf("a"), "gossip.*"), File.Delete);
        node = await cluster.StartAsync("a", null);
        await PublishAsync(node, Cluster.Topic, 2);

        await RefusedAsync(() => node.ReadAsync(Cluster.Topic, 1, 9, Go));
        Assert.Equal(["0", "1"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task A_feed_ends_when_its_position_is_refused_or_its_node_stops()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var system = ActorSystem.Create("application", "akka.loglevel = OFF");
        try
        {
            var reader = system.ActorOf(Props.Empty);
            var waiting = TopicFeed.Attach(system, node, Cluster.Topic, reader, after: 0);
            var refused = TopicFeed.Attach(system, node, Cluster.Topic, reader, after: 7);

            Assert.True(await refused.WatchAsync().WaitAsync(TimeSpan.FromMinutes(1)));
            await cluster.StopAsync(node);
            Assert.True(await waiting.WatchAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [UnixTheory]
    [InlineData(KeyFile.Name)]
    [InlineData(KeyFile.Name, UnusedKeyMark.Name)]
    public async Task A_key_from_elsewhere_skips_positions_despite_the_mark_of_an_unused_key(
        params string[] copied)
    {
        await using var cluster = new Cluster();
        KeyFile.LoadOrCreate(Directory).Dispose();
        KeyFile.LoadOrCreate(cluster.DirectoryOf("a")).Dispose();
        foreach (var name in copied)
        {
            File.Copy(InDirectory(name), Path.Combine(cluster.DirectoryOf("a"), name), true);
        }

        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, Cluster.Topic, 2);

        await RefusedAsync(() => node.ReadAsync(Cluster.Topic, 1, 9, Go));
    }

    [Fact]
    public async Task A_topic_actor_whose_snapshot_is_ahead_of_the_store_is_replayed()
    {
        await using var cluster = new Cluster();
        var (backup, calls) = (cluster.DirectoryOf("backup.zip"), new ConcurrentQueue<string>());
        var node = await cluster.StartAsync("a", null);
        await Cluster.PublishAsync(node, "kept");
        GossipBackup.Write(cluster.DirectoryOf("a"), backup, null, Go);
        await Cluster.PublishAsync(node, "lost");
        await RunActorAsync();
        await cluster.StopAsync(node);

        GossipBackup.Restore(backup, cluster.DirectoryOf("b"), null, Go);
        foreach (var file in System.IO.Directory.GetFiles(cluster.DirectoryOf("a"), "actors.db*"))
        {
            File.Copy(file, Path.Combine(cluster.DirectoryOf("b"), Path.GetFileName(file)));
        }

        node = await cluster.StartAsync("b", null);
        await Cluster.PublishAsync(node, "new");
        await RunActorAsync();

        Assert.Equal(["kept", "lost", "kept", "new"], calls);

        async Task RunActorAsync()
        {
            await node.AttachAsync(
                Cluster.Topic, "scribe", () => new Scribe(calls, hasState: true), Go);
            Assert.InRange(node.Actors()[0].Lag, 0, 2);
            await Cluster.UntilAsync(
                () => Task.FromResult(node.Actors()[0].Lag == 0), () => $"{node.Actors()[0]}");
        }
    }

    [Fact]
    public async Task Skipped_positions_are_not_counted_as_removed_by_retention()
    {
        await FillAsync(1500);
        File.Delete(InDirectory("gossip.epoch"));
        await using var store = await OpenAsync();
        var next = (await store.LoadAsync(Topic, 1, Go)).PositionGaps.Last + 1;
        var trimmed = Log.Record(1501, 1501) with { Floor = 1024, FloorMax = 1024 };
        await store.CommitAsync(Log.Append(1501, 1501, next) with { Logs = [trimmed] }, 1, Go);

        var page = await store.ReadDeliveredAsync(Log.Topic, 0, 999, int.MaxValue, Go);

        Assert.Equal((478, next), (page.Length, page[^1].Position));
        Assert.Equal(new(1023, 1024), page[0].Missed);
        Assert.Equal(478, await store.CountAfterAsync(Log.Topic, 0, Go));
    }

    [Theory]
    [InlineData(1970, 5)]
    [InlineData(2026, 900_000_000_000_000)]
    [InlineData(9000, 5)]
    public void A_wrong_clock_still_gives_a_wide_gap_below_the_limit(int year, long used) =>
        Assert.InRange(
            SqlPositionGaps.HighAfter(used, new(year, 1, 1, 0, 0, 0, TimeSpan.Zero)),
            used + 1_000_000_000, 1L << 51);

    private static async Task RefusedAsync(Func<Task> call)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(call);
        Assert.Equal("position-ahead", refusal.Code);
        Assert.Contains("restored", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Publishes entries, and returns the position of the last.</summary>
    private static async Task<long> PublishAsync(GossipNode node, TopicName topic, int count)
    {
        var position = 0L;
        for (var i = 0; i < count; i++)
        {
            Payload payload = new(new[] { (byte)('0' + i) });
            position = (await node.PublishAsync(topic, [payload], Go))[0].Position;
        }

        return position;
    }
}
