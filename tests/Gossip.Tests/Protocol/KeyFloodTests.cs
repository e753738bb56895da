using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Storage;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Retention deletes idle logs, so that a flood of new keys fills no disk.</summary>
[Row("D12")]
public sealed class KeyFloodTests
{
    private const string Topic = "t";
    private const int Keys = 60;
    private const int Quota = 100_000;
    private static readonly TopicId Id = TopicId.OfPublic(new(Topic));
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Cluster _cluster = new(new()
    {
        Nodes = 3,
        Seed = 1,
        Forgets = true,
        Tune = options => options with
        {
            Retention = new()
            {
                TopicBytesMax = Quota,
                DeleteIdleLogs = true,
                Grace = TimeSpan.FromSeconds(2),
                SweepInterval = TimeSpan.FromSeconds(1),
            },
        },
    });

    [Fact]
    public void The_quota_holds_and_a_new_node_ends_up_equal()
    {
        _cluster[1].Start();
        Flood();
        Assert.InRange(StatisticsOf(_cluster[0]).Bytes, Quota / 2, Quota);
        Assert.InRange(StatisticsOf(_cluster[1]).Bytes, Quota / 2, Quota);

        _cluster[1].Crash();
        _cluster[2].Start();
        Assert.True(_cluster.RunUntil(Patience, () => AreEqual(0, 2)));

        // The new node can prove the deleted logs to the next one.
        _cluster[0].Crash();
        _cluster[1].Disk.Restore([], isNoticed: true);
        _cluster[1].Start();
        Assert.True(_cluster.RunUntil(Patience, () => AreEqual(1, 2)));
        _cluster.Dead.Add(0);
        Convergence.Quieten(_cluster);
    }

    [Fact]
    public void The_author_of_a_deleted_log_continues_it_after_a_restart()
    {
        _cluster[0].Start();
        _cluster[1].Start();
        var first = _cluster[0].PublishAndWait(Topic, new byte[1]);
        _cluster.RunFor(TimeSpan.FromSeconds(1));
        Flood();
        Assert.Null(_cluster[0].Find(first.Entry));
        _cluster[0].Crash();
        _cluster[0].Start();

        var second = _cluster[0].PublishAndWait(Topic, new byte[1]);

        Assert.Equal(first.Dot with { Seq = 2 }, second.Dot);
        Assert.True(_cluster.RunUntil(
            Patience, () => _cluster[1].Delivered(Topic).Any(entry => entry.Id == second.Entry)));
    }

    [Fact]
    public void A_new_node_delivers_an_entry_that_depends_on_deleted_logs()
    {
        Flood();
        var last = _cluster[0].PublishAndWait(Topic, new byte[1]);
        Assert.Equal(Keys, _cluster[0].Find(last.Entry)!.Header.Clock.Length);

        _cluster[1].Start();

        Assert.True(_cluster.RunUntil(
            Patience, () => _cluster[1].Delivered(Topic).Any(entry => entry.Id == last.Entry)));
    }

    [Fact]
    public void A_basic_peer_is_not_shown_deleted_logs()
    {
        var versions = new TopicVersions(Id, new(Topic), Some.Author(1));
        var (basic, current) = (new Link(1), new Link(2));
        var kept = new LogDigest(Some.Log(2), new(1, 3, IntervalSet.Empty), 1, null, 1);
        versions.Note(basic, Some.Author(2), isBasic: true);
        versions.Note(current, Some.Author(3));
        versions.Advance(kept);
        var before = versions.SnapshotFor(basic, isKeyed: true);

        versions.Advance(new(Some.Log(3), new(4, 3, IntervalSet.Empty), 2, null, 2));

        var after = versions.SnapshotFor(basic, isKeyed: true);
        Assert.Equal((before.Root, before.ElementSum), (after.Root, after.ElementSum));
        Assert.Equal([kept], after.Digests.Values);
        Assert.Equal(2, versions.SnapshotFor(current, isKeyed: true).Digests.Count);
    }

    /// <summary>Each key writes one entry of 5,000 bytes, and is never heard of again.</summary>
    private void Flood()
    {
        if (!_cluster[0].IsUp)
        {
            _cluster[0].Start();
        }

        _cluster.RunFor(TimeSpan.FromSeconds(2));
        var list = EntryFormat.EncodePayloads([new Payload(new byte[5000])]);
        Entry[] entries =
        [
            .. from key in Enumerable.Range(100, Keys).Select(number => new SimulatedKeys(number))
               let header = ReplicaRig.Write(key, 1, null, "").Header with
               {
                   Network = "simulation",
                   Topic = Id,
                   PayloadBytes = list.Length,
                   PayloadHash = Hash.OfBytes(list),
               }
               select Entry.Sign(header, list, key),
        ];
        Array.ForEach(entries, _cluster.Watch.Forge);
        _cluster[0].Tell(new Signal.Received(
            new(-1), Some.Author(9), new GossipMessage.Announcement(Id, [.. entries], []), 1024));
        _cluster.RunFor(TimeSpan.FromSeconds(10));
    }

    private bool AreEqual(int one, int other) =>
        _cluster[one].Record.Topics.GetValueOrDefault(Id)?.Rows is { Count: Keys } rows
        && _cluster[other].Record.Topics.GetValueOrDefault(Id)?.Rows is { } others
        && LogDigest.Root(rows.Values) == LogDigest.Root(others.Values);

    private static StoreStatistics StatisticsOf(SimulatedNode node) =>
        node.Disk.Read(store => store.StatisticsAsync(Id, default));
}
