using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;

namespace Gossip.Tests.Protocol;

/// <summary>Who is told how far a log got, and when?</summary>
[Row("B11")]
public sealed class HeadsTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    private readonly VersionVectors _versions = new(new(Some.Author(0), 1, "test", ""), new());
    private readonly Outbox _outbox = new();
    private TimeSpan _now = TimeSpan.FromSeconds(1);

    public HeadsTests()
    {
        Tell(new Signal.TopicCarried(Topic, new("news")));
        for (var peer = 1; peer <= 4; peer++)
        {
            Tell(new Signal.Subscribed(new(peer), Some.Author(peer), Topic, true)
            {
                IsOutbound = peer == 1,
            });
        }

        TellHeads();
    }

    [Fact]
    public void Who_dialled_tells_first_and_the_other_only_what_it_has_not_heard_by_then()
    {
        Grow(author: 9);
        Assert.Equal([1], TellHeads());

        var heard = new GossipMessage.Heads(Topic, [DigestOf(9)]);
        Tell(new Signal.Received(new(2), Some.Author(2), heard, 1));
        Assert.Equal([3, 4], TellHeads());
        Assert.Empty(TellHeads());
    }

    [Fact]
    public void An_author_hears_at_once_in_the_mesh_and_outside_it_with_the_next_rounds()
    {
        Tell(new Signal.MeshChanged(Topic, [new(1), new(3), new(4)]));
        Grow(author: 2);
        Grow(author: 3);
        Assert.Equal([2], TellHeads());
        Assert.Equal([3], TellHeads(new Signal.HeadsDue { IsForAuthors = true }));
        Assert.Empty(TellHeads(new Signal.HeadsDue { IsForAuthors = true }));
    }

    [Fact]
    public void Heads_beyond_the_burst_wait_and_are_told_although_nothing_grows_any_more()
    {
        Tell(new Signal.MeshChanged(Topic, [new(2), new(3), new(4)]));
        var told = Enumerable.Range(0, 40).Sum(_ =>
        {
            Grow(author: 9);
            return TellHeads().Length;
        });
        Assert.Equal(32, told);
        Assert.Empty(TellHeads());

        _now += TimeSpan.FromSeconds(0.5);
        Assert.Equal([1], TellHeads());
        _now += TimeSpan.FromSeconds(0.5);
        Assert.Empty(TellHeads());
    }

    [Fact]
    public void An_author_that_says_when_it_waits_is_limited_until_it_does()
    {
        MeetAuthor();
        Assert.Equal(32, Enumerable.Range(0, 40).Sum(_ => GrowAndCountHeads()));

        Assert.Equal([5], Sent(AuthorWaits));
        Assert.Empty(Sent(AuthorWaits));
        Assert.Empty(TellHeads());
    }

    [Fact]
    public void An_author_that_does_not_say_when_it_waits_is_never_limited()
    {
        MeetAuthor(isBasic: true);

        Assert.Equal(40, Enumerable.Range(0, 40).Sum(_ => GrowAndCountHeads()));
    }

    [Fact]
    public void An_author_that_does_not_wait_gets_the_last_head_when_the_limit_allows_it()
    {
        MeetAuthor();
        Assert.Equal(32, Enumerable.Range(0, 40).Sum(_ => GrowAndCountHeads()));

        _now += TimeSpan.FromSeconds(0.5);

        Assert.Equal([5], TellHeads());
    }

    [Fact]
    public void An_author_that_waits_is_told_after_each_commit_for_two_seconds()
    {
        MeetAuthor();
        Grow(author: 5);
        Assert.Equal([5], Sent(AuthorWaits));
        Assert.Equal([5], Sent(new Signal.Advanced(Topic, DigestOf(5))));
        Assert.Empty(TellHeads());
        Assert.Empty(Sent(new Signal.Advanced(Topic, DigestOf(9))));

        _now += TimeSpan.FromSeconds(2);

        Assert.Empty(Sent(new Signal.Advanced(Topic, DigestOf(5))));
        Assert.Equal([5], TellHeads());
    }

    [Fact]
    public void Only_peers_in_the_mesh_that_understand_it_are_told_that_a_publish_waits()
    {
        MeetAuthor();
        Tell(new Signal.Subscribed(new(6), Some.Author(6), Topic, true));
        Tell(new Signal.Subscribed(new(7), Some.Author(7), Topic, true) { IsBasic = true });
        Tell(new Signal.MeshChanged(Topic, [new(1), new(2), new(3), new(4), new(6)]));

        Assert.Equal([5], Sent(new Signal.AcksAwaited(Topic)));
    }

    private static Signal.Received AuthorWaits => new(
        new(5), Some.Author(5), new GossipMessage.Heads(Topic, []) { AwaitsHeads = true }, 1);

    /// <summary>Makes author 5 the only peer in the mesh.</summary>
    private void MeetAuthor(bool isBasic = false)
    {
        Tell(new Signal.MeshChanged(Topic, [new(1), new(2), new(3), new(4)]));
        Tell(new Signal.Subscribed(new(5), Some.Author(5), Topic, true) { IsBasic = isBasic });
    }

    private int GrowAndCountHeads()
    {
        Grow(author: 5);
        return TellHeads().Length;
    }

    private static LogDigest DigestOf(int author) =>
        new(Some.Log(author), new(1, 1, IntervalSet.Empty), 7, null, 7);

    private void Grow(int author) => Tell(new Signal.Advanced(Topic, DigestOf(author)));

    private void Tell(Signal signal) =>
        _versions.Handle(signal, new(_now, 1), _outbox);

    /// <summary>Returns the links on which heads are told now.</summary>
    private long[] TellHeads(Signal.HeadsDue? due = null) => Sent(due ?? new());

    /// <summary>Returns the links on which a signal causes messages.</summary>
    private long[] Sent(Signal signal)
    {
        _outbox.Drain();
        Tell(signal);
        return
        [
            .. _outbox.Drain().OfType<Effect.Tell>().Select(told => told.Signal)
                .OfType<Signal.Send>().Select(send => send.Link.Number),
        ];
    }
}
