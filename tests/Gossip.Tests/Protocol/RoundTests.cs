using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>The steps of one round, with a peer whose answers are written by hand.</summary>
public sealed class RoundTests
{
    private static readonly Link Link = new(1);
    private static readonly Did Their = Some.Author(2);
    private static readonly LogDigest Digest = new(
        Some.Log(3), new(1, 1, IntervalSet.Empty), 7, null, 7);

    private readonly AntiEntropyMachine _rounds = new(new(), new Random(1));
    private TimeSpan _now = TimeSpan.FromSeconds(1);
    private RoundId _round;
    private Hash _summary;

    [Fact]
    public void Equal_summaries_end_a_round()
    {
        Begin(Snapshot(1), Snapshot(2));
        Assert.Empty(Ended(Said(RoundStep.Equal))); // To another summary.
        Assert.Equal([(true, "equal")], Ended(Equal));
    }

    [Fact]
    public void A_peer_that_leaves_out_a_topic_is_not_thought_to_hold_it()
    {
        Begin(Snapshot(1), Snapshot(2));
        Ask(Said(RoundStep.Digests, Root(1)));
        var effects = Ask(Said(RoundStep.Closing, Root(1)));
        Assert.Equal([(false, "not compared yet: topic-2")], Ended(effects));
        var compared = Told<Signal.PeerCompared>(effects).Single();
        Assert.True(compared.IsEqual);
        Assert.Equal([Topic(1)], compared.Topics.Select(t => t.Topic));
    }

    [Fact]
    public void A_round_that_the_peer_began_names_that_peer_in_its_result()
    {
        Begin(Snapshot(1));
        var summary = new GossipMessage.AntiEntropy(9, true, RoundStep.Summary, _summary, []);
        var asked = Told<Signal.TakeSnapshot>(Ask(new Signal.Received(Link, Their, summary, 0)));

        var effects = Ask(new Signal.SnapshotTaken(Link, asked.Single().Round, [Snapshot(1)]));

        Assert.Equal(Their, Told<Signal.PeerCompared>(effects).Single().Peer);
    }

    [Fact]
    public void A_topic_that_only_the_peer_counts_as_shared_is_named()
    {
        Begin(Snapshot(1), Snapshot(2) with { IsShared = false });
        Ask(Said(RoundStep.Digests, Root(1), Root(2)));
        Assert.Equal(
            [(false, "not compared yet: topic-2")], Ended(Said(RoundStep.Closing, Root(1))));
    }

    [Fact]
    public void Topics_catch_up_some_at_a_time()
    {
        Begin([.. Enumerable.Range(1, 1000).Select(Snapshot)]);
        var shown = Told<Signal.DigestsReceived>(Ask(Said(
            RoundStep.Digests,
            [
                .. Enumerable.Range(1, 1000).Select(i => new TopicDigest(
                    Topic(i), LogDigest.Root([Digest]), true, true, [Digest])),
            ])));
        Assert.Equal(256, shown.Length);

        var caughtUp = new Signal.CaughtUp(Link, shown[0].Topic, _round);
        Assert.Single(Told<Signal.DigestsReceived>(Ask(caughtUp)));
        Assert.Empty(Told<Signal.DigestsReceived>(Ask(caughtUp)));
    }

    [Fact]
    public void What_comes_before_a_round_has_begun_does_not_end_it()
    {
        Open();
        Assert.Empty(Ended(Said(RoundStep.Digests), Said(RoundStep.Closing)));
        Begin(Snapshot(1));
        Assert.Single(Ended(Equal));
    }

    /// <summary>One frame holds thousands of these; each must cost next to nothing.</summary>
    [Fact]
    public void A_topic_that_is_named_again_and_again_is_shown_once()
    {
        Begin(Snapshot(1));
        var again = new TopicDigest(Topic(1), LogDigest.Root([Digest]), true, false, [])
        {
            Reconciliation = new("merkle", 7, new byte[] { 2 }),
        };
        var said = Told<Signal.Send>(Ask(
            Said(RoundStep.Digests, [.. Enumerable.Repeat(again, 1000)])));
        Assert.InRange(
            said.Sum(sent => ((GossipMessage.AntiEntropy)sent.Message).Topics.Length), 1, 2);
    }

    /// <summary>Each snapshot looks at every topic.</summary>
    [Fact]
    public void A_peer_that_begins_many_rounds_gets_one_snapshot_at_a_time()
    {
        static Signal Summary(int number) => new Signal.Received(
            Link, Their,
            new GossipMessage.AntiEntropy(number, true, RoundStep.Summary, default, []), 0);

        var asked = Told<Signal.TakeSnapshot>(
            Ask([.. Enumerable.Range(1, 100).Select(Summary)])).Single();
        Assert.Equal(1, asked.Round.Number);
        var again = Told<Signal.TakeSnapshot>(
            Ask(new Signal.SnapshotTaken(Link, asked.Round, []))).Single();
        Assert.Equal(100, again.Round.Number);
    }

    /// <summary>Else a topic of a million logs, on a busy machine, never became equal.</summary>
    [Fact]
    public void After_a_method_that_did_not_end_in_time_all_digests_are_shown()
    {
        var logs = Enumerable.Range(0, 500).Select(i => Digest with { Log = Some.Log(3, (ulong)i) })
            .ToImmutableSortedDictionary(digest => digest.Log, digest => digest);
        var topic = Snapshot(1) with { Digests = logs, Root = LogDigest.Root(logs.Values) };
        Assert.NotNull(Shown().Reconciliation);
        for (var due = 1; due <= 2; due++)
        {
            // The second time before the peer has answered at all.
            Expire();
            _round = Told<Signal.TakeSnapshot>(Ask(new Signal.RoundDue(due))).Single().Round;
        }

        var shown = Shown();
        Assert.Equal((null, 500), (shown.Reconciliation, shown.Rows.Length));

        TopicDigest Shown()
        {
            Begin(topic);
            var said = Told<Signal.Send>(Ask(Said(RoundStep.Digests, Root(1)))).First().Message;
            return ((GossipMessage.AntiEntropy)said).Topics.Single();
        }
    }

    [Fact]
    public void A_round_that_goes_on_is_not_given_up_before_ten_timeouts()
    {
        Begin(Snapshot(1));
        var steps = 0;
        for (; !Ended(Expire(TimeSpan.FromSeconds(9))).Any(); steps++)
        {
            Ask(Said(RoundStep.Digests, Root(1)));
        }

        Assert.Equal(11, steps);
    }

    [Fact]
    [Row("G19")]
    public void A_round_waits_up_to_an_hour_for_digests_that_are_on_a_slow_link()
    {
        Begin(Snapshot(1));
        var began = _now;
        do
        {
            Ask(new Signal.RoundDelayed(Link));
        }
        while (!Ended(Expire(TimeSpan.FromSeconds(5))).Any());

        Assert.Equal(TimeSpan.FromHours(1), _now - began);
    }

    [Theory]
    [Row("G19")]
    [InlineData(false, 100)]
    [InlineData(true, 10)]
    public void A_round_waits_for_a_slow_repair_unless_a_new_topic_needs_the_next_round(
        bool isTopicNamed, int seconds)
    {
        Begin(Snapshot(1));
        Ask(Said(RoundStep.Digests, Root(1)));
        Ask(new Signal.Subscribed(Link, Their, Topic(isTopicNamed ? 2 : 1), true));
        var began = _now;
        do
        {
            Ask(new Signal.RoundDelayed(Link));
        }
        while (!Ended(Expire(TimeSpan.FromSeconds(5))).Any());

        Assert.Equal(TimeSpan.FromSeconds(seconds), _now - began);
    }

    /// <summary>Ends the round, unless its last step was less than ten seconds ago.</summary>
    private Effect[] Expire(TimeSpan? after = null)
    {
        _now += after ?? TimeSpan.FromMinutes(1);
        return Ask(new Signal.RoundExpired(Link, _round));
    }

    private static TopicId Topic(int number) => TopicId.OfPublic(new($"topic-{number}"));

    /// <summary>A topic without logs.</summary>
    private static TopicSnapshot Snapshot(int number) => new(
        Topic(number), new($"topic-{number}"), LogDigest.Root([]),
        ImmutableSortedDictionary<LogId, LogDigest>.Empty, IsShared: true);

    private static TopicDigest Root(int number) =>
        TopicDigest.OfRoot(Topic(number), LogDigest.Root([]));

    private Signal.Received Equal => new(
        Link, Their,
        new GossipMessage.AntiEntropy(_round.Number, false, RoundStep.Equal, _summary, []), 0);

    private Signal.Received Said(RoundStep step, params TopicDigest[] topics) => new(
        Link, Their,
        new GossipMessage.AntiEntropy(_round.Number, false, step, default, [.. topics]), 0);

    private static T[] Told<T>(IEnumerable<Effect> effects) =>
        [.. effects.OfType<Effect.Tell>().Select(told => told.Signal).OfType<T>()];

    private static IEnumerable<(bool IsEqual, string Outcome)> Ended(IEnumerable<Effect> effects) =>
        effects.OfType<Effect.RaiseEvent>()
            .Select(raised => raised.Event).OfType<NodeEvent.Exchanged>()
            .Select(ended => (ended.Result.IsEqual, ended.Result.Outcome));

    private IEnumerable<(bool IsEqual, string Outcome)> Ended(params Signal[] signals) =>
        Ended(Ask(signals));

    private void Open() => _round = Told<Signal.TakeSnapshot>(Ask(
        new Signal.Subscribed(Link, Their, Topic(1), true), new Signal.FreshRoundsDue()))
        .Single().Round;

    private void Begin(params TopicSnapshot[] topics)
    {
        if (_round == default)
        {
            Open();
        }

        var said = Told<Signal.Send>(Ask(new Signal.SnapshotTaken(Link, _round, [.. topics])));
        _summary = ((GossipMessage.AntiEntropy)said.Single().Message).Summary;
    }

    private Effect[] Ask(params Signal[] signals)
    {
        var outbox = new Outbox();
        foreach (var signal in signals)
        {
            _rounds.Handle(signal, new(_now, 1), outbox);
        }

        return [.. outbox.Drain()];
    }
}
