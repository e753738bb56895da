using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

public sealed class ArchivePeersTests
{
    private static readonly TopicRef News = TopicRef.Public(new("news"));
    private static readonly LogId Log = new(NewDid(), 1, InvitationId.None);
    private static readonly Link Archive = new(1);
    private static readonly Link Member = new(2);
    private static readonly Link OtherMember = new(3);

    private readonly ArchivePeers _peers;

    public ArchivePeersTests()
    {
        var archive = NewDid();
        var options = new GossipOptions { Retention = new() { Archives = [archive] } };
        _peers = new(new(new() { Topic = News.Id, Name = News.Name }), options);
        _peers.Add(new(Archive, archive, News.Id, true) { IsMember = true });
        _peers.Add(new(Member, NewDid(), News.Id, true) { IsMember = true });
        _peers.Add(new(OtherMember, NewDid(), News.Id, true) { IsMember = true });
        _peers.NoteFloors(Member, [Digest(floor: 1001, head: 2000)]);
        _peers.NoteFloors(OtherMember, [Digest(floor: 7, head: 2000)]);
    }

    [Fact]
    public void The_gap_of_a_member_stops_counting_when_it_is_filled()
    {
        Assert.Equal(1001, _peers.FirstWantedFrom(Archive, Log));

        _peers.NoteFloors(Member, [Digest(floor: 5, head: 2000)]);

        Assert.Equal(7, _peers.FirstWantedFrom(Archive, Log));
    }

    [Fact]
    public void The_floor_of_a_member_stops_counting_when_it_leaves()
    {
        _peers.Remove(Member);
        Assert.Equal(7, _peers.FirstWantedFrom(Archive, Log));

        _peers.Remove(OtherMember);
        Assert.Equal(1, _peers.FirstWantedFrom(Archive, Log));
    }

    [Fact]
    public void An_archive_that_is_behind_the_floor_offers_nothing()
    {
        Assert.Empty(_peers.Clip(Archive, [Digest(floor: 1, head: 1000)]));
        Assert.Equal(
            Digest(floor: 1001, head: 1001),
            Assert.Single(_peers.Clip(Archive, [Digest(floor: 1, head: 1001)])));
    }

    [Fact]
    public void An_archive_still_shows_an_unknown_end_below_the_floor()
    {
        var closed = Digest(floor: 1, head: 10) with { ClosedAt = 11 };

        Assert.Equal(11, Assert.Single(_peers.Clip(Archive, [closed])).ClosedAt);
    }

    private static LogDigest Digest(long floor, long head) =>
        new(Log, new(floor, head, IntervalSet.Empty), 0, null, 0);

    private static Did NewDid()
    {
        using var signer = P256Signer.Generate();
        return signer.Self;
    }
}
