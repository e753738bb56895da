using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>Which of this node's entries a peer's floor and head confirm.</summary>
[Row("G38")]
public sealed class ProvenSlotsTests
{
    private static readonly LogId Log = Some.Log(0);
    private static readonly Link Link = new(1);

    private readonly TopicVersions _topic =
        new(TopicId.OfPublic(new("news")), new("news"), Some.Author(0));

    public ProvenSlotsTests()
    {
        _topic.Note(Link, Some.Author(1));
        _topic.Advance(Row(1, 5));
        _topic.Advance(Row(1, 20));
    }

    private PeerVersions Peer => _topic.Peers[Link];

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(8, 8, 8)]
    [InlineData(11, 11, 11)]
    [InlineData(12, 1, 11)]
    public void Slots_below_a_floor_are_released_once_they_are_fetched_or_a_later_one_is_deleted(
        long nextFloor, long first, long firstHeld)
    {
        Peer.Claim([Row(11, 20)]);
        Assert.Equal(11, Peer.FirstReleasedOf(Log));
        Peer.TakeHeld();

        Peer.Claim([Row(nextFloor, 20)]);

        Assert.Equal(first, Peer.FirstReleasedOf(Log));
        Assert.Equal(firstHeld, Peer.FirstCountedOf(Log));
        Assert.Equal(first != 11, Peer.TakeHeld().Any());
    }

    [Fact]
    public void A_floor_that_rises_over_slots_that_were_never_shown_proves_no_deletion()
    {
        Peer.Claim([Row(1, 5)]);
        Peer.Claim([Row(11, 20)]);

        Assert.Equal(11, Peer.FirstReleasedOf(Log));
    }

    [Fact]
    public void A_floor_counts_as_a_deletion_after_the_peer_has_had_time_to_fetch()
    {
        Peer.Claim([Row(20, 20)]);
        Peer.ReviewFloors(TimeSpan.Zero);
        Peer.ReviewFloors(ProvenSlots.FloorPatience / 2);
        Assert.Equal(20, Peer.FirstReleasedOf(Log));

        Peer.Claim([Row(20, 20)]);
        Peer.ReviewFloors(ProvenSlots.FloorPatience);

        Assert.Equal(1, Peer.FirstReleasedOf(Log));
        Assert.Equal(20, Peer.FirstCountedOf(Log));
    }

    [Theory]
    [InlineData(10, 11)]
    [InlineData(11, 1)]
    public void Released_slots_count_for_a_publish_only_when_this_node_has_deleted_them_too(
        long ownFloor, long firstHeld)
    {
        Peer.Claim([Row(11, 20)]);
        Peer.Claim([Row(12, 20)]);
        Peer.TakeHeld();

        _topic.Advance(Row(ownFloor, 20));
        Peer.ReviewFloors(TimeSpan.Zero);

        Assert.Equal(firstHeld, Peer.FirstCountedOf(Log));
        Assert.Equal(firstHeld == 1, Peer.TakeHeld().Any());
    }

    [Fact]
    public void An_equal_round_confirms_nothing_until_the_peer_has_shown_its_floor()
    {
        Peer.Learn(new EqualDigests(_topic.Rows, LogRange.All), equalAt: 1);
        Assert.Equal(0, Assert.Single(Peer.TakeHeld()).Value);
        Assert.Equal([Log], Peer.OwnLogsAwaitingDelivery);

        Peer.Claim([Row(1, 20)]);

        Assert.Equal(20, Assert.Single(Peer.TakeHeld()).Value);
        Assert.Empty(Peer.OwnLogsAwaitingDelivery);
    }

    private static LogDigest Row(long floor, long head) =>
        new(Log, new(floor, head, IntervalSet.Empty), 7, null, 7);
}
