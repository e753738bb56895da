using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>What rounds and heads prove about the entries that a peer can deliver.</summary>
[Row("G27")]
public sealed class PeerDeliveryTests
{
    private const int Self = 0;
    private const int Peer = 1;
    private const int Third = 2;

    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));
    private static readonly Link Link = new(1);

    private readonly TopicVersions _topic = new(Topic, new("news"), Some.Author(Self));
    private readonly Outbox _outbox = new();

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 5)]
    public void The_digests_of_a_round_count_only_for_a_basic_peer(bool reports, long head)
    {
        var peer = Connect(reports);
        _topic.Advance(Row(Self, 5));

        peer.Learn([Row(Self, 5)], equalAt: null);

        Assert.Equal(head, Assert.Single(peer.TakeHeld()).Value);
        _topic.Queries.AskAboutOwnLogs(Link, _outbox);
        Assert.Empty(_outbox.Drain());
        _topic.Queries.BeginAsking(_outbox);
        Assert.Equal(reports ? 1 : 0, _outbox.Drain().OfType<Effect.Tell>().Count());
    }

    [Fact]
    public void An_equal_round_counts_for_what_was_delivered_here_when_it_began()
    {
        var peer = Connect();
        _topic.Advance(Row(Third, 5) with { Undelivered = 2 });
        var compared = _topic.Rows;
        _topic.Advance(Row(Third, 5));
        peer.Claim([Row(Third, 9) with { Undelivered = 9 }]);

        peer.Learn(new EqualDigests(compared, LogRange.All), equalAt: 1);
        Assert.Equal(3, CountDeliverable(peer, Third));

        peer.Learn(new EqualDigests(_topic.Rows, LogRange.All), equalAt: 2);
        Assert.Equal(5, CountDeliverable(peer, Third));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_entry_above_a_gap_does_not_count(bool reports)
    {
        var peer = Connect(reports);

        var holdings = new Holdings(1, 2, IntervalSet.Of(new SeqRange(4, 9)));
        peer.Claim([Row(Third, 2) with { Holdings = holdings }]);

        Assert.Equal(2, CountDeliverable(peer, Third));
    }

    [Fact]
    public void An_entry_of_another_author_that_the_peer_has_skipped_does_not_count()
    {
        var peer = Connect();
        _topic.Advance(Row(Third, 5));

        peer.Learn(new EqualDigests(_topic.Rows, LogRange.All), equalAt: 1);
        Assert.Equal(0, CountDeliverable(peer, Third));

        peer.Claim([Row(Third, 5) with { Holdings = new(4, 5, IntervalSet.Empty) }]);
        Assert.Equal(2, CountDeliverable(peer, Third));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void An_author_counts_without_a_claim_only_if_it_cannot_be_asked(
        bool reports, bool counts) =>
        Assert.Equal(counts, Connect(reports).CanDeliver(new(Some.Log(Peer), 1)));

    [Fact]
    public void Publishes_that_wait_for_one_log_share_their_queries()
    {
        Connect();
        _topic.Advance(Row(Third, 5));

        for (var time = 0; time < 100; time++)
        {
            var now = TimeSpan.FromMilliseconds(time);
            _topic.Queries.AskAbout(new(Some.Log(Third), 5), now, _outbox);
        }

        Assert.Equal(2, _outbox.Drain().OfType<Effect.Tell>().Count());
    }

    private static int CountDeliverable(PeerVersions peer, int author) =>
        Enumerable.Range(1, 10).Count(seq => peer.CanDeliver(new(Some.Log(author), seq)));

    private static LogDigest Row(int author, long head) =>
        new(Some.Log(author), new(1, head, IntervalSet.Empty), 7, null, 7);

    private PeerVersions Connect(bool reports = true)
    {
        _topic.Note(Link, Some.Author(Peer), isBasic: !reports);
        return _topic.Peers[Link];
    }
}
