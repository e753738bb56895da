using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>Rounds with a key: what they cost, and who takes part in them.</summary>
public sealed class KeyedRoundTests
{
    private static readonly TopicName Topic = new("news");

    /// <summary>
    /// All bytes of a round that finds 1,000 entries which one side lacks, here and there. A change
    /// of more than 3 % is a change of what the documentation says.
    /// </summary>
    [Theory]
    [InlineData(1_000, 1_000, true, 15_250)]
    [InlineData(1_000, 1_000, false, 15_250)]
    [InlineData(100_000, 10, true, 66_500)]
    [Slow]
    public void A_thousand_missing_entries_take_so_many_bytes(
        int logs, int entries, bool isFirstWhole, int bytes)
    {
        var random = new Random(1);
        var holes = Enumerable.Range(0, 1000)
            .Select(_ => (Log: random.Next(logs), Seq: random.Next(entries) + 1L))
            .ToLookup(hole => hole.Log, hole => new SeqRange(hole.Seq, hole.Seq));
        var all = IntervalSet.UpTo(entries);
        LogDigest[] whole = [.. Enumerable.Range(0, logs).Select(log => DigestOf(log, all))];
        LogDigest[] some =
        [
            .. whole.Select((digest, log) => holes.Contains(log)
                ? DigestOf(log, all.Except(IntervalSet.Of(holes[log])))
                : digest),
        ];
        var rig = new RoundRig("auto");
        rig.Share(Topic, isFirstWhole ? whole : some, isFirstWhole ? some : whole);

        Assert.True(rig.Round().IsEqual, rig.Results[0].Outcome);
        Assert.Equal(holes.Count, rig.Learned);
        var missing = holes.Sum(log => log.Distinct().Count());
        Assert.Equal(isFirstWhole ? (missing, 0) : (0, missing),
            (rig.Results[0].Sent, rig.Results[0].Received));
        Assert.InRange(rig.Bytes, bytes * 0.97, bytes * 1.03);
        Assert.Equal("equal", rig.Round().Outcome);
        Assert.InRange(rig.Bytes, 1, 200);
    }

    [Fact]
    public void A_sync_covers_what_was_written_since_the_running_round_began()
    {
        var rig = new RoundRig("auto");
        rig.Share(Topic, [], []);
        rig.Begin();
        rig.Advance(Topic, DigestOf(1, IntervalSet.UpTo(3)));

        rig.Round();

        Assert.Equal([(true, 0L), (true, 3L)], rig.Results.Select(r => (r.IsEqual, r.Sent)));
    }

    [Fact]
    public void A_peer_of_the_version_before_gets_rounds_without_a_key()
    {
        foreach (var method in GossipAntiEntropyOptions.MethodNames)
        {
            var rig = new RoundRig(method, isKeyed: false);
            rig.Share(Topic, Logs(0, 500), Logs(10, 510));
            for (var i = 0; i < 4 && !rig.Round().IsEqual; i++)
            {
                Assert.All(rig.Said, said => Assert.True(
                    said.Message.Key is null
                    && said.Message.Topics.All(topic => topic.KeyedRows.IsEmpty)));
            }

            Assert.Equal("equal", rig.Round().Outcome);
        }
    }

    /// <summary>The numbers are equal, the entries are not.</summary>
    [Theory]
    [InlineData(20)]
    [InlineData(500)]
    [InlineData(3000)]
    public void Another_entry_at_a_head_or_above_a_gap_is_shown_by_both(int logs)
    {
        var gap = IntervalSet.Of(new SeqRange(1, 2), new SeqRange(4, 4));
        LogDigest[] all = [.. Logs(0, logs), DigestOf(logs, gap)];
        var rig = new RoundRig("auto");
        rig.Share(Topic, all,
        [
            all[0] with { HeadIdPrefix = 1, Digest = 1 },
            .. all[1..^1],
            all[^1] with { Digest = 1 },
        ]);
        rig.Round();
        Assert.Equal(4, rig.Differing);
    }

    /// <summary>
    /// It takes a tenth of their memory to send them. An honest peer shows no more than a quarter.
    /// </summary>
    [Fact]
    public void A_peer_that_shows_digests_without_end_is_not_listened_to()
    {
        Assert.True(IsHeard(messages: 10));
        Assert.False(IsHeard(messages: 100));
    }

    /// <summary>Whether a round that a peer began takes so many messages of digests.</summary>
    private static bool IsHeard(int messages)
    {
        const int Logs = 1000;
        var (link, topic) = (new Link(1), TopicId.OfPublic(Topic));
        var (rounds, outbox) = (new AntiEntropyMachine(new(), new Random(1)), new Outbox());
        void Say(RoundStep step, params TopicDigest[] topics) => rounds.Handle(
            new Signal.Received(
                link,
                Some.Author(2),
                new GossipMessage.AntiEntropy(1, true, step, default, [.. topics])
                {
                    Key = step == RoundStep.Summary ? 5 : null,
                },
                0),
            new(TimeSpan.FromSeconds(1), 1),
            outbox);

        Say(RoundStep.Summary);
        var round = Told<Signal.TakeSnapshot>(outbox).Single().Round;
        var empty = ImmutableSortedDictionary<LogId, LogDigest>.Empty;
        rounds.Handle(
            new Signal.SnapshotTaken(
                link, round, [new(topic, Topic, LogDigest.Root([]), empty, IsShared: true)]),
            new(TimeSpan.FromSeconds(1), 1),
            outbox);
        for (var i = 0; i < messages; i++)
        {
            var digests = Enumerable.Range(i * Logs, Logs)
                .Select(log => DigestOf(log, IntervalSet.UpTo(1)));
            Say(RoundStep.Digests, new TopicDigest(
                topic, default, true, i == messages - 1, [])
            {
                KeyedRows = new KeyedRows(new(5), DigestTable.Empty).Write(digests, isKnown: null),
            });
        }

        return Told<Signal.DigestsReceived>(outbox).Any();
    }

    private static IEnumerable<T> Told<T>(Outbox outbox) =>
        outbox.Drain().OfType<Effect.Tell>().Select(told => told.Signal).OfType<T>();

    private static IEnumerable<LogDigest> Logs(int first, int end) =>
        Enumerable.Range(first, end - first).Select(log => DigestOf(log, IntervalSet.UpTo(1)));

    private static LogDigest DigestOf(int log, IntervalSet slots)
    {
        var holdings = new Holdings(1, 0, slots);
        EntryId IdAt(long seq) => new(new((ulong)log + 1, (ulong)seq, 0, 0));
        return new(
            Some.Log(9, (ulong)log),
            holdings,
            IdAt(holdings.Head).Hash.Prefix,
            null,
            LogDigest.DigestOf(
                IdAt(holdings.Head),
                holdings.Islands.Select(range => KeyValuePair.Create(range.Last, IdAt(range.Last))),
                null));
    }
}
