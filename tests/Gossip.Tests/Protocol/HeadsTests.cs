using Gossip.Actors.Protocol;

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

    private static LogDigest DigestOf(int author) =>
        new(Some.Log(author), new(1, 1, IntervalSet.Empty), 7, null, 7);

    private void Grow(int author) => Tell(new Signal.Advanced(Topic, DigestOf(author)));

    private void Tell(Signal signal) =>
        _versions.Handle(signal, new(_now, 1), _outbox);

    /// <summary>Returns the links on which heads are told now.</summary>
    private long[] TellHeads(Signal.HeadsDue? due = null)
    {
        _outbox.Drain();
        Tell(due ?? new());
        return
        [
            .. _outbox.Drain().OfType<Effect.Tell>().Select(told => told.Signal)
                .OfType<Signal.Send>().Select(send => send.Link.Number),
        ];
    }
}
