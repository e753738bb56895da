using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>A topic that starts with many logs of which everything is delivered.</summary>
public sealed class FinishedLogsTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);

    private readonly ReplicaRig _rig = new();
    private readonly Entry[] _entries =
    [
        .. Enumerable.Range(100, ActiveLogs.CountMax + 1)
            .Select(author => ReplicaRig.Write(new(author), 1, null, "old")),
    ];

    public FinishedLogsTests()
    {
        _rig.Announce(_entries);
        _rig.Restart();
    }

    [Fact]
    public void Digests_that_are_loaded_together_give_the_same_roots_as_single_ones()
    {
        var all = Assert.Single(_rig.Told.OfType<Signal.AllAdvanced>()).Digests;
        var loaded = new TopicVersions(Topic, ReplicaRig.Name, Some.Author(1));
        var grown = new TopicVersions(Topic, ReplicaRig.Name, Some.Author(1));
        var empty = loaded.Root;

        Assert.True(loaded.TryLoad(all));
        all.Values.ToList().ForEach(digest => grown.Advance(digest));

        Assert.Equal(_entries.Length, all.Count);
        Assert.NotEqual(empty, loaded.Root);
        Assert.Equal(grown.Root, loaded.Root);
        Assert.False(grown.TryLoad(all));
    }

    [Fact]
    public void A_fork_of_a_finished_log_closes_it_also_after_the_next_start()
    {
        var fork = ReplicaRig.Write(new SimulatedKeys(100), 1, null, "other");

        _rig.Announce(fork);
        var root = _rig.Root;
        _rig.Restart();

        Assert.Equal(1, _rig.ClosedAt(fork.Header.Log));
        Assert.Equal(root, _rig.Root);
    }

    [Fact]
    public void A_finished_log_can_continue_and_the_next_entry_follows_all_logs()
    {
        var next = ReplicaRig.Write(new SimulatedKeys(100), 2, _entries[0], "new");

        _rig.Announce(next);
        _rig.Publish("own");

        var clock = _rig.Entries[^1].Header.Clock.Select(named => new Dot(named.Log, named.Seq));
        var heads = _entries.Skip(1).Append(next).Select(entry => entry.Dot);
        Assert.Equal(heads.OrderBy(head => head.Log), clock);
    }
}
