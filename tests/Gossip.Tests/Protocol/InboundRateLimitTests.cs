using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Protocol;

/// <summary>What of a peer's messages is looked at?</summary>
[Row("D11")]
public sealed class InboundRateLimitTests
{
    private static readonly ClockReading Now = new(TimeSpan.FromSeconds(1), 1);

    private readonly Forge _forge = new(Gossip.Actors.Keys.P256Signer.Generate());
    private readonly Outbox _outbox = new();

    private readonly GossipRateLimitOptions _rates = new()
    {
        Burst = TimeSpan.FromSeconds(1),
        PeerEntries = 5,
        PeerVerifications = 7,
        PeerRows = 3,
        PeerPulls = 1,
        PeerSubscriptions = 1,
    };

    [Fact]
    public void The_first_entries_of_a_push_stay_and_the_rest_is_counted()
    {
        var rateLimit = Throttle();
        var said = (GossipMessage.Announcement)rateLimit.Admit(Push(8), Now, _outbox)!;

        Assert.Equal([1, 2, 3, 4, 5], said.Entries.Select(e => e.Header.Seq));
        Assert.Equal(3, Exceeded(LimitKind.PeerEntries));
        Assert.Null(rateLimit.Admit(Push(1), Now, _outbox));
        Assert.NotNull(rateLimit.Admit(Push(1), Later(1), _outbox));
    }

    [Fact]
    [Row("G56")]
    public void The_notice_of_a_change_in_a_shared_store_passes_and_counts_as_a_row()
    {
        var rateLimit = Throttle();
        var notice = GossipMessage.Announcement.OfChange(Push(1).Topic);

        var passed = Enumerable.Range(0, 4).Select(_ => rateLimit.Admit(notice, Now, _outbox));

        Assert.Equal([notice, notice, notice, null], passed.ToList());
    }

    [Fact]
    public void A_proof_costs_two_signatures_and_waits_for_both()
    {
        var rateLimit = Throttle();
        var proof = ClosureProof.OfEnd(Chain(1)[0].SignedHeader.Detached());
        var push = Push(4) with { Proofs = [proof, proof, proof] };

        // Seven signatures: four entries, one proof, and half of another that is not looked at.
        Assert.Single(((GossipMessage.Announcement)rateLimit.Admit(push, Now, _outbox)!).Proofs);
        Assert.True(Exceeded(LimitKind.PeerVerifications) > 0);
    }

    [Fact]
    public void The_answer_to_an_own_pull_is_never_cut()
    {
        var rateLimit = Throttle();
        rateLimit.Note(Pull(9, 100));
        var answer = Answer(9, 100);

        Assert.Same(answer, rateLimit.Admit(answer, Now, _outbox));
        Assert.Empty(_outbox.Drain());
    }

    [Theory]
    [InlineData(9, 8, 9)]
    [InlineData(9, 100, 8)]
    public void More_than_was_asked_or_another_answer_counts_as_unasked(
        long asked, long slots, long answered)
    {
        var rateLimit = Throttle();
        rateLimit.Note(Pull(asked, slots));
        var said = (GossipMessage.PullResponse)rateLimit.Admit(Answer(answered, 9), Now, _outbox)!;

        Assert.Equal(5, said.Entries.Length);
        Assert.Equal(4, Exceeded(LimitKind.PeerEntries));
    }

    [Fact]
    public void An_answer_is_awaited_once_and_a_late_other_one_takes_nothing_away()
    {
        var rateLimit = Throttle();
        rateLimit.Note(Pull(1, 9));
        rateLimit.Note(Pull(2, 9));
        rateLimit.Admit(Answer(1, 9), Now, _outbox);
        Assert.Equal(9, Entries(rateLimit.Admit(Answer(2, 9), Later(1), _outbox)));
        Assert.Equal(5, Entries(rateLimit.Admit(Answer(2, 9), Later(1), _outbox)));
    }

    [Fact]
    public void Rows_pulls_and_subscriptions_have_limits_of_their_own()
    {
        var rateLimit = Throttle();
        var digest = new LogDigest(
            _forge.Log, new(1, 1, IntervalSet.Empty), 7, null, 7);
        var heads = new GossipMessage.Heads(HostilePeer.Topic, [digest, digest, digest, digest]);

        Assert.Equal(3, ((GossipMessage.Heads)rateLimit.Admit(heads, Now, _outbox)!).Rows.Length);
        Assert.Equal(1, Exceeded(LimitKind.PeerRows));

        // One a second, beside one for each topic at once.
        const int topics = WireLimits.TopicsMax;
        var pull = Pull(1, 1);
        Assert.Equal(topics + 1, Enumerable.Range(0, topics + 5)
            .Count(_ => rateLimit.Admit(pull, Now, _outbox) is not null));
        Assert.Equal(4, Exceeded(LimitKind.PeerPulls));

        Assert.Equal(topics + 1, Enumerable.Range(0, topics + 5)
            .Count(_ => rateLimit.MaySubscribe(Now, _outbox)));
        Assert.Equal(4, Exceeded(LimitKind.PeerSubscriptions));
    }

    [Fact]
    public void A_flood_of_chokes_and_grafts_is_cut()
    {
        var rateLimit = Throttle();
        var choke = new GossipMessage.Choke(
            HostilePeer.Topic, [.. Enumerable.Repeat(_forge.Log, 5)]);
        Assert.Equal(3, ((GossipMessage.Choke)rateLimit.Admit(choke, Now, _outbox)!).Logs.Length);
        Assert.Null(rateLimit.Admit(choke, Now, _outbox));

        var graft = new GossipMessage.Graft(HostilePeer.Topic);
        Assert.Equal(WireLimits.TopicsMax + 1, Enumerable.Range(0, WireLimits.TopicsMax + 5)
            .Count(_ => rateLimit.Admit(graft, Now, _outbox) is not null));
    }

    private static ClockReading Later(int seconds) =>
        new(Now.Elapsed + TimeSpan.FromSeconds(seconds), 1);

    private static int Entries(GossipMessage? said) =>
        ((GossipMessage.PullResponse)said!).Entries.Length;

    private InboundRateLimit Throttle() =>
        new(_forge.Log.Author, new PeerRateLimiter(_rates));

    private long Exceeded(LimitKind limit) => _outbox.Drain().OfType<Effect.RecordLimitReached>()
        .Where(e => e.Limit == limit).Sum(e => e.Amount);

    private GossipMessage.PullRequest Pull(long request, long slots) => new(
        HostilePeer.Topic, request,
        [WantedEntries.EntriesOf(_forge.Log, IntervalSet.UpTo(slots))]);

    private GossipMessage.PullResponse Answer(long request, int entries) =>
        new(HostilePeer.Topic, request, Chain(entries), [], []);

    private GossipMessage.Announcement Push(int entries) =>
        new(HostilePeer.Topic, Chain(entries), []);

    private ImmutableArray<Entry> Chain(int entries) => [.. _forge.Chain(entries)];
}
