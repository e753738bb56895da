using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Replication;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Tests the size of clocks, and causal order, in a topic with many old logs.</summary>
public sealed class OldLogsTests
{
    private const int Logs = ProtocolLimits.ClockComponentsMax + 88;
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);

    /// <summary>Two entries of each log. The first names only the end of the log before.</summary>
    private static readonly Entry[] History = [.. WriteHistory()];

    /// <summary>What retention leaves of the history.</summary>
    private static readonly Entry[] Remnants = [.. History.Where(entry => entry.Dot.Seq == 2)];

    private readonly ReplicaRig _node = new();
    private readonly ReplicaRig _other = new(ReplicaRig.Name, new(-1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_first_entry_names_few_logs_and_follows_all(bool isRestarted)
    {
        Receive(_node, History);
        if (isRestarted)
        {
            _node.Restart();
        }

        var first = Publish();
        _other.Announce(first);
        Receive(_other, History);

        Assert.Equal(ClockRedundancy.Default.RecentLogs, first.Header.Clock.Length);
        Assert.Equal([.. History, first], _other.Entries);
        Assert.Equal(0, _node.Counted.GetValueOrDefault(Counter.ClocksIncomplete));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_old_log_that_grew_is_named_even_if_many_others_came_after(bool isRestarted)
    {
        var revived = ReplicaRig.Write(new(1), 3, History[1], "back");
        Receive(_node, History[..100]);
        _node.Announce(revived);
        Receive(_node, History[100..]);
        if (isRestarted)
        {
            _node.Restart();
        }

        Assert.Contains(On(revived), Publish().Header.Clock);
    }

    [Fact]
    public void A_dependency_on_an_earlier_entry_does_not_imply_a_log()
    {
        var unseen = ReplicaRig.Write(new(1), 3, History[1], "not seen by the next log");
        _node.Announce(History[0], History[1], unseen);
        Receive(_node, History[2..]);

        Assert.Contains(On(unseen), Publish().Header.Clock);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_log_is_named_again_when_the_entry_that_implied_it_is_disputed(
        bool restartsBefore, bool restartsAfter)
    {
        Receive(_node, History[..100]);
        if (restartsBefore)
        {
            _node.Restart();
        }

        _node.Announce(ForkOfSecondLog());
        if (restartsAfter)
        {
            _node.Restart();
        }

        Assert.Contains(On(History[1]), Publish().Header.Clock);
    }

    [Fact]
    public void Entries_keep_their_order_when_the_log_between_them_is_disputed()
    {
        _node.Announce(ForkOfSecondLog());
        var late = ReplicaRig.Write(new(-2), 1, null, "a cause of the first log");
        var cause = ReplicaRig.Write(new(-3), 1, null, "implied by the second log", On(late));
        _node.Announce(cause);
        _node.Announce(History[4], late);

        Assert.Equal([late, cause, History[4]], _node.Entries);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_node_orders_what_retention_left_and_names_little_of_it(bool isRestarted)
    {
        Receive(_node, Remnants);
        if (isRestarted)
        {
            _node.Restart();
        }

        GiveUpGaps();
        Assert.Equal(Remnants, _node.Entries);

        var first = Publish();
        _other.Announce(first);
        Receive(_other, History);
        Assert.InRange(first.Header.Clock.Length, 1, ClockRedundancy.Default.RecentLogs + 1);
        Assert.Equal([.. History, first], _other.Entries);
    }

    [Fact]
    public void An_entry_is_delivered_once_this_node_has_filled_the_slot_that_it_waits_for()
    {
        var first = Publish();
        var waiting = ReplicaRig.Write(
            new(1), 1, null, "answers what a rollback removed", On(first) with { Seq = 2 });
        _node.Announce(waiting);
        var second = Publish();

        Assert.Equal([first, second, waiting], _node.Entries);
    }

    [Fact]
    public void An_attestation_names_every_earlier_log_of_its_author()
    {
        var node = new ReplicaRig(SystemTopic.Trust, new(0));
        var earlier = new List<Entry>();
        for (var incarnation = 100UL; incarnation < 150; incarnation++)
        {
            var header = History[0].Header with
            {
                Topic = TopicId.OfPublic(SystemTopic.Trust),
                Log = new(new SimulatedKeys(0).Self, incarnation, InvitationId.None),
                Clock = [.. earlier.TakeLast(1).Select(On)],
            };
            earlier.Add(Entry.Sign(header, History[0].PayloadList, new SimulatedKeys(0)));
        }

        Receive(node, earlier);
        node.Publish("attestation");

        Assert.Equal(earlier.Select(On), node.Written[^1].Header.Clock);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 4)]
    public void The_headers_of_writers_in_turn_are_read_at_most_once(bool isRestarted, int loads)
    {
        var entries = WriteInTurn(900);
        var logs = entries.GroupBy(entry => entry.Header.Log).ToArray();
        Receive(_node, logs[1].Concat(logs[2]));
        if (isRestarted)
        {
            _node.Restart();
        }

        Receive(_node, logs[0]);

        Assert.Equal(entries, _node.Entries);
        Assert.Equal(loads, _node.Loads.Count);
    }

    [Fact]
    [Slow]
    public void A_backlog_that_exceeds_the_cache_is_read_in_whole_pages()
    {
        var entries = WriteInTurn(30_000);
        Receive(_node, entries.Skip(1));
        _node.Announce(entries[0]);

        Assert.Equal(entries, _node.Entries);
        Assert.InRange(_node.Loads.Count, 1, 30_000 / 256);
    }

    [Fact]
    public void A_topic_is_delivering_only_while_it_waits_for_stored_headers()
    {
        Receive(_node, History[1..]);
        Assert.False(_node.Seen!.IsDelivering);

        _node.HoldsLoads = true;
        _node.Restart();
        _node.Announce(History[0]);
        Assert.True(_node.Seen.IsDelivering);

        _node.HoldsLoads = false;
        _node.Tell(new Signal.PullDue(Topic));
        Assert.False(_node.Seen.IsDelivering);
        Assert.Equal(History, _node.Entries);
    }

    [Fact]
    public void A_publish_leaves_the_list_of_ended_logs_alone()
    {
        Entry[] ends =
            [.. Enumerable.Range(1, 50).Select(n => ReplicaRig.WriteEnd(new(n), 1, null))];
        Array.ForEach([.. ends.Chunk(7)], _node.Announce);
        var before = _node.Seen!.Closures;
        var own = Publish();

        Assert.True(before == _node.Seen.Closures);
        Assert.Equal(ends.Select(end => end.Dot.Log).Order(), before.Select(end => end.Log));
        Assert.All(ends, end => Assert.Equal(2, _node.Seen.EndOf(end.Dot.Log)));
        Assert.Equal(long.MaxValue, _node.Seen.EndOf(own.Dot.Log));
    }

    private static IEnumerable<Entry> WriteHistory()
    {
        CausalDependency[] clock = [];
        for (var log = 1; log <= Logs; log++)
        {
            var keys = new SimulatedKeys(log);
            var first = At(2 * log, ReplicaRig.Write(keys, 1, null, "first", clock), keys);
            var last = At((2 * log) + 1, ReplicaRig.Write(keys, 2, first, "last"), keys);
            clock = [On(last)];
            yield return first;
            yield return last;
        }
    }

    private static List<Entry> WriteInTurn(int count)
    {
        SimulatedKeys[] writers = [new(1), new(2), new(3)];
        var entries = new List<Entry>();
        for (var i = 0; i < count; i++)
        {
            entries.Add(ReplicaRig.Write(
                writers[i % 3], (i / 3) + 1, i < 3 ? null : entries[^3], "turn",
                i == 0 ? [] : [On(entries[^1])]));
        }

        return entries;
    }

    private static Entry At(long time, Entry entry, SimulatedKeys keys) =>
        Entry.Sign(entry.Header with { Time = time }, entry.PayloadList, keys);

    private static CausalDependency On(Entry entry) =>
        new(entry.Dot.Log, entry.Dot.Seq, entry.Id.Hash.Prefix);

    private static ClosureProof ForkOfSecondLog() =>
        new(History[2].SignedHeader, ReplicaRig.Write(new(2), 1, null, "other").SignedHeader);

    /// <summary>Entries arrive by log, as in a catch-up, and not in causal order.</summary>
    private static void Receive(ReplicaRig node, IEnumerable<Entry> entries) =>
        Array.ForEach([.. entries.OrderBy(entry => entry.Dot.Log).Chunk(100)], node.Announce);

    /// <summary>The peer shows its floors, and has nothing for the requests that follow.</summary>
    private void GiveUpGaps()
    {
        _node.Tell(new Signal.DigestsReceived(
            new(1), Topic, new(1, true),
            [.. _node.Rows.Select(row => row with { Holdings = new(2, 2, IntervalSet.Empty) })]));
        _node.Pass(2 * _node.Options.Times.RoundInterval);
        _node.Tell(new Signal.PullDue(Topic));
        for (var request = 1; request <= Logs && _node.Seen!.Position < Logs; request++)
        {
            _node.Say(new GossipMessage.PullResponse(Topic, request, [], [], []));
        }
    }

    private Entry Publish()
    {
        _node.Publish("reply");
        return _node.Written[^1];
    }
}
