using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Memory;

/// <summary>The rules of a memory topic that take minutes, in the time of a rig.</summary>
[Row("G38")]
public sealed class MemoryReplicaTests
{
    private static readonly TopicRef Topic = new("memory:news");
    private static readonly Link Peer = new(1);

    private readonly ReplicaRig _node = Start(0);
    private readonly ReplicaRig _author = Start(1);
    private int _answered;

    [Fact]
    public void A_log_vanishes_with_its_last_entry_and_is_not_accepted_again()
    {
        var entry = Write(_author);
        _node.Announce(entry);
        Pass(_node, seconds: 55);
        Assert.Single(_node.Rows);

        Pass(_node, seconds: 15);
        _node.Announce(entry);

        Assert.Empty(_node.Rows);
        Assert.Empty(_node.Delivered);
        Assert.Empty(_node.Refused);
    }

    [Fact]
    public void An_empty_log_is_forgotten_after_ten_periods_and_its_age_keeps_it_from_returning()
    {
        var entry = Write(_author);
        _node.Announce(entry);
        Pass(_node, seconds: 650);
        Assert.Single(_node.Stored.Logs);

        Pass(_node, seconds: 40);
        Assert.Empty(_node.Stored.Logs);
        Assert.Empty(_node.Seen!.Clock.Components);
        Assert.Empty(_node.Seen.Missing);
        Assert.Single(_node.Told.OfType<Signal.LogsForgotten>());

        ShowInRound();
        Answer([entry], ageSeconds: 690);

        Assert.Empty(_node.Delivered);
        Assert.Single(_node.Told.OfType<Signal.CaughtUp>());
        Assert.Empty(_node.Told.OfType<Signal.Misbehaved>());
    }

    [Fact]
    public void A_fetched_entry_expires_when_it_does_at_the_peer()
    {
        var entry = Write(_author);
        ShowInRound();
        Answer([entry], ageSeconds: 40);
        Pass(_node, seconds: 15);
        Assert.Single(_node.Delivered);

        Pass(_node, seconds: 10);

        Assert.Empty(_node.Delivered);
    }

    [Fact]
    public void A_peer_is_not_blamed_for_entries_that_expired_after_it_showed_them()
    {
        Write(_author);
        ShowInRound();

        Answer([]);

        Assert.Single(_node.Told.OfType<Signal.CaughtUp>());
        Assert.Empty(_node.Told.OfType<Signal.Misbehaved>());
    }

    [Fact]
    public void An_idle_author_begins_a_new_log_and_a_busy_one_does_not()
    {
        var first = Write(_author);
        Pass(_author, seconds: 50);
        var second = Write(_author);
        Pass(_author, seconds: 70);

        var third = Write(_author);

        Assert.Equal(new(first.Dot.Log, 2), second.Dot);
        Assert.Equal(1, third.Dot.Seq);
        Assert.Empty(third.Header.Clock);
    }

    [Fact]
    public void A_gap_that_no_peer_serves_is_skipped_and_readers_learn_its_size()
    {
        Entry[] log = [.. Enumerable.Range(0, 5).Select(_ => Write(_author))];
        _node.Announce(log[0], log[4]);
        _node.Pass(TimeSpan.FromMilliseconds(100));
        Assert.Single(_node.Delivered);

        Answer([]);
        _node.Pass(TimeSpan.FromMilliseconds(100));

        Assert.Equal([log[0].Dot, log[4].Dot], _node.Delivered);
        Assert.Equal([0, 3], _node.Missed);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(7, 1)]
    public void A_gap_of_an_unreachable_author_waits_for_one_pull_timeout(int seconds, int missed)
    {
        Entry[] log = [.. Enumerable.Range(0, 3).Select(_ => Write(_author))];
        _node.Tell(new Signal.Subscribed(new(2), log[0].Dot.Log.Author, Topic.Id, true));
        _node.Tell(new Signal.PeerDown(new(2), "gone"));
        _node.Announce(log[0], log[2]);
        _node.Pass(TimeSpan.FromMilliseconds(100));
        Answer([]);

        Pass(_node, seconds);
        _node.Announce(log[1]);

        Assert.Contains(log[2].Dot, _node.Delivered);
        Assert.Equal(missed, _node.Missed.Sum());
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(31, 1)]
    public void A_gap_waits_for_an_answer_that_a_slow_link_delays(int seconds, int missed)
    {
        Entry[] log = [.. Enumerable.Range(0, 3).Select(_ => Write(_author))];
        _node.Announce(log[0], log[2]);
        _node.Pass(TimeSpan.FromMilliseconds(100));
        var request = _node.Told.OfType<Signal.Send>().Select(sent => sent.Message)
            .OfType<GossipMessage.PullRequest>().Single();

        for (var i = 0; i < seconds; i++)
        {
            _node.Tell(new Signal.PullDelayed(Topic.Id, Peer, request.Request));
            Pass(_node, seconds: 1);
        }

        Answer([log[1]]);

        Assert.Contains(log[2].Dot, _node.Delivered);
        Assert.Equal(missed, _node.Missed.Sum());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_dependency_that_is_gone_is_skipped_even_if_the_peer_never_answers(bool answers)
    {
        var third = Start(2);
        var cause = Write(third);
        _author.Announce(cause);
        var effect = Write(_author);
        _node.Announce(effect);
        _node.Pass(TimeSpan.FromMilliseconds(100));
        Assert.Empty(_node.Delivered);

        if (answers)
        {
            Answer([]);
        }

        Pass(_node, seconds: answers ? 1 : 6);
        Assert.Equal([effect.Dot], _node.Delivered);

        _node.Announce(cause);
        Assert.Equal([cause.Dot], _node.Late);
    }

    [Theory]
    [InlineData(30, false, 0)]
    [InlineData(70, false, 1)]
    [InlineData(70, true, 0)]
    public void Readers_are_warned_after_an_outage_that_was_longer_than_the_retention(
        int seconds, bool hasShutDown, long missed)
    {
        _node.Tell(new Signal.PeerDown(Peer, "gone") { IsLeaving = hasShutDown });
        Pass(_node, seconds);

        _node.Tell(new Signal.Subscribed(new(2), new SimulatedKeys(0).Self, Topic.Id, true));
        _node.Announce(Write(_author));

        Assert.Equal([missed], _node.Missed);
    }

    [Fact]
    public void Readers_are_warned_after_a_pause_that_was_longer_than_the_retention()
    {
        _node.Pass(TimeSpan.FromSeconds(70));

        // This push may have waited in the socket during the pause.
        _node.Announce(Write(Start(2)));
        Pass(_node, seconds: 10);
        _node.Announce(Write(_author));

        Assert.Equal([1], _node.Missed);
    }

    [Fact]
    public void A_message_that_exceeds_the_quota_stays_until_the_next_one()
    {
        _author.Options = _author.Options with
        {
            Retention = new() { MemoryTopicBytesMax = 64 << 10 },
        };
        _author.Restart();

        _author.Publish(new string('x', 100_000));
        Pass(_author, seconds: 10);
        Assert.Single(_author.Delivered);

        var small = Write(_author);
        Assert.Equal([small.Dot], _author.Delivered);
    }

    [Fact]
    public void Entries_outlast_a_restart_of_the_actor_and_still_expire()
    {
        _node.Announce(Write(_author));

        _node.Restart();
        Assert.Single(_node.Delivered);
        Pass(_node, seconds: 70);

        Assert.Empty(_node.Delivered);
        Assert.Empty(_node.Rows);
    }

    [Fact]
    public void A_head_acknowledges_only_the_entries_that_the_peer_shows()
    {
        Entry[] log = [.. Enumerable.Range(0, 5).Select(_ => Write(_author))];
        var own = Assert.Single(_author.Rows);
        var versions = new VersionVectors(new(log[0].Dot.Log.Author, 1, "test", ""), new());
        var afterGap = own with { Holdings = new(4, 5, IntervalSet.Empty) };
        var outbox = new Outbox();
        Signal[] signals =
        [
            new Signal.TopicCarried(Topic.Id, Topic.Name),
            new Signal.Subscribed(Peer, Some.Author(9), Topic.Id, true),
            new Signal.Advanced(Topic.Id, own),
            new Signal.Received(
                Peer, Some.Author(9), new GossipMessage.Heads(Topic.Id, [afterGap]), 1),
        ];

        Array.ForEach(signals, signal => versions.Handle(signal, default, outbox));

        var held = Assert.Single(outbox.Drain().OfType<Effect.ReportPeerHolds>());
        Assert.Equal((4, 5), (held.First, held.Head));
    }

    private static ReplicaRig Start(int key)
    {
        var drawn = 0UL;
        var rig = new ReplicaRig(Topic, new(key)) { Draw = () => ++drawn };
        rig.Restart();
        return rig;
    }

    private static Entry Write(ReplicaRig author)
    {
        author.Publish("reading");
        return author.Written[^1];
    }

    private static void Pass(ReplicaRig rig, int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            rig.Pass(TimeSpan.FromSeconds(1));
        }
    }

    private void ShowInRound() => _node.Tell(
        new Signal.DigestsReceived(Peer, Topic.Id, new(1, true), [.. _author.Rows]));

    /// <summary>Answers the node's next request.</summary>
    private void Answer(Entry[] entries, int ageSeconds = 0)
    {
        var request = _node.Told.OfType<Signal.Send>().Select(sent => sent.Message)
            .OfType<GossipMessage.PullRequest>().ElementAt(_answered++);
        var age = new EntryAge(ageSeconds * 1000, ageSeconds * 1000);
        _node.Say(new GossipMessage.PullResponse(Topic.Id, request.Request, [.. entries], [], [])
        {
            Ages = entries.ToDictionary(entry => entry.Dot, _ => age),
        });
    }
}
