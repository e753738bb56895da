using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Tests.Groups;

public sealed partial class GroupCoordinatorTests
{
    [Fact]
    public void A_worker_without_other_occupants_reads_their_progress_before_it_gets_buckets()
    {
        JoinInSeat();

        var effects = Tell(new GroupSignal.OccupantsListed(Group, []));

        var read = Assert.Single(effects.OfType<GroupEffect.ReadSeats>());
        var before = OwnStatus(Wait(0.1));
        Assert.Equal((WorkerRole.Working, 0UL), (before.Role, before.Granted));
        Tell(new GroupSignal.SeatsRead(Group, read.Request));
        Assert.Equal(MessageRange.AllBuckets, OwnStatus(Wait(0.1)).Granted);
    }

    [Fact]
    public void Only_a_status_that_answers_this_worker_ends_the_wait_for_an_occupant()
    {
        var version = JoinInSeat();
        Tell(new GroupSignal.OccupantsListed(Group, [Peer.Self]));

        Tell(Answer(1, seen: version - 1));
        Assert.Equal(WorkerRole.Joining, OwnStatus(Wait(1)).Role);
        Tell(Answer(2, seen: version));
        Assert.Equal(WorkerRole.Working, OwnStatus(Wait(0.1)).Role);

        static Signal Answer(long version, long seen) => Heard(StatusOfPeer(1) with
        {
            Version = version,
            Role = WorkerRole.Joining,
            Claims = 0,
            Granted = 0,
            Seen = [(Keys.Self.Tag, seen)],
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_occupant_or_a_failed_list_is_awaited_until_the_join_timeout(bool isListed)
    {
        JoinInSeat();
        Tell(new GroupSignal.OccupantsListed(Group, isListed ? [Peer.Self] : null));

        var effects = Wait(4);

        Assert.Contains(new GroupEffect.ListOccupants(Group), effects);
        Assert.Equal(WorkerRole.Joining, OwnStatus(effects).Role);
        Assert.Equal(WorkerRole.Working, OwnStatus(Wait(1)).Role);
    }

    /// <summary>Returns the version of the worker's first status.</summary>
    private long JoinInSeat()
    {
        UseSeats("billing", hasPeerSeat: true);
        var settings = Join().Settings with { JoinTimeout = TimeSpan.FromSeconds(5) };
        var joined = Tell(new GroupCall.Join(Group, default, settings));
        var read = joined.OfType<GroupEffect.ReadSeats>().Single();
        var effects = Tell(new GroupSignal.SeatsRead(Group, read.Request));
        Assert.Contains(new GroupEffect.ListOccupants(Group), effects);
        return OwnStatus(joined).Version;
    }
}
