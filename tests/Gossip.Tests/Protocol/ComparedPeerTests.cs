using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;

namespace Gossip.Tests.Protocol;

/// <summary>When several rounds, each of which covered a part, make a peer equal.</summary>
public sealed class ComparedPeerTests
{
    private static readonly ClockReading Now = new(TimeSpan.FromSeconds(3), 1);
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));

    private readonly ComparedPeer _peer = new(new(1), Some.Author(2), 7)
    {
        Began = TimeSpan.FromSeconds(1),
        Topics = { Topic },
    };

    [Fact]
    public void All_parts_from_the_first_log_on_make_it_equal()
    {
        Add(Part(1));
        Assert.True(_peer.HasMore);
        Add(Part(2));
        var result = Add(new(true, "mended", 1, 1));
        Assert.False(_peer.HasMore);
        Assert.Equal((true, 3, 6), (result.IsEqual, result.Sent, result.Seconds));
    }

    [Fact]
    public void After_a_part_that_failed_the_rest_alone_does_not()
    {
        Add(Part(1));
        Assert.False(Add(new(false, "too late", 0, 0) { Resume = Until(2) }).IsEqual);
        Assert.False(_peer.HasMore);
        var rest = Add(new(true, "mended", 1, 1));
        Assert.Equal((false, "mended in part"), (rest.IsEqual, rest.Outcome));
        Assert.True(Add(new(true, "equal", 0, 0)).IsEqual);
    }

    [Fact]
    public void A_peer_that_always_has_more_comes_to_an_end()
    {
        var parts = 1;
        for (Add(Part(1)); _peer.HasMore; Add(Part(1)))
        {
            Assert.InRange(++parts, 1, 1000);
        }
    }

    private SyncResult Add(RoundOutcome outcome) => _peer.Add(outcome, Now);

    private static RoundOutcome Part(int author) => new(true, "mended in part", 1, 1)
    {
        IsPartial = true,
        Resume = Until(author),
    };

    private static ImmutableDictionary<TopicId, LogId?> Until(int author) =>
        ImmutableDictionary<TopicId, LogId?>.Empty.Add(Topic, Some.Log(author));
}
