using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>What a peer claims to hold: never more than it may, and at a bounded cost.</summary>
public sealed class PeerVersionsTests
{
    private static readonly TopicName News = new("news");
    private static readonly Link Peer = new(1);

    private readonly TopicVersions _topic = new(TopicId.OfPublic(News), News, Some.Author(1));

    /// <summary>
    /// Two nodes can be equal although the peer refuses the last entries: it knew of the log's end
    /// before. A publisher that waits for a copy must not be told that there is one.
    /// </summary>
    [Theory]
    [InlineData(null, 5)]
    [InlineData(3L, 0)]
    public void A_peer_holds_no_entry_past_the_end_of_a_log(long? closedAt, long held)
    {
        var shown = Digest(new(1, 5, IntervalSet.Empty), null);
        _topic.Advance(shown);
        _topic.Note(Peer, Some.Author(2), isBasic: true);
        if (closedAt is { } slot)
        {
            _topic.Advance(Digest(new(1, slot - 1, IntervalSet.Empty), slot));
        }

        _topic.Peers[Peer].Learn([shown], equalAt: 1);

        Assert.Equal(held, _topic.Peers[Peer].TakeHeld().Sum(log => log.Value));
    }

    [Fact]
    public void Ranges_that_a_peer_claims_are_limited()
    {
        var holdings = new Holdings(
            1, 0, IntervalSet.Of(Enumerable.Range(1, 100).Select(i => new SeqRange(2 * i, 2 * i))));

        Assert.Equal(10, holdings.Lowest(10).Islands.Count);
        Assert.Equal(20, holdings.Lowest(10).Last);
        Assert.Same(holdings, holdings.Lowest(100));
    }

    private static LogDigest Digest(Holdings holdings, long? closedAt) =>
        new(Some.Log(1), holdings, (UInt128)holdings.Head, closedAt, 0);
}
