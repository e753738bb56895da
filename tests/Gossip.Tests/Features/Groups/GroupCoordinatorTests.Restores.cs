using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Groups;

/// <summary>The node has a seat in the database of billing, whose group has handled 3 messages.
/// </summary>
public sealed partial class GroupCoordinatorTests
{
    private static readonly GroupState Dumped =
        StateUpTo(3).Create(GroupStart.AtOldest(Billing.Time)) with { Owner = Billing };

    private static readonly GroupState Newer = Dumped with { Progress = StateUpTo(9).Progress };

    [Theory]
    [InlineData("billing", null, false, 3)]
    [InlineData("billing", "shipping", false, 3)]
    [InlineData("billing", "billing", false, 9)]
    [InlineData("billing", "", false, 9)]
    [InlineData("billing", null, true, 9)]
    [InlineData("ordering", null, false, 9)]
    [Row("G56")]
    public void The_database_of_a_group_takes_progress_only_from_its_seats_and_from_workers(
        string application, string? worker, bool hasSeat, long expected)
    {
        UseSeats(application, hasSeat);
        Tell(new GroupSignal.Restored(Group, Dumped));

        var state = StateOf(Tell(Heard(StatusOfOutsider(Newer) with
        {
            Types = worker is null ? null : TypeSelection.All,
            Application = worker ?? "",
        })));

        Assert.Equal(StateUpTo(expected).Progress, state.Progress);
    }

    [Theory, InlineData(0, 3), InlineData(1, 9)]
    [Row("G56")]
    public void A_relayed_status_counts_only_if_its_author_has_heard_from_this_run(
        long seen, long expected)
    {
        UseSeats("billing", hasPeerSeat: true);
        Tell(new GroupSignal.Restored(Group, Dumped));
        var direct = Heard(StatusOfOutsider(Newer) with
        {
            Seen = [(Keys.Self.Tag, (WallClock * 1000) + seen)],
        });
        var (link, _, report, bytes) = direct;

        var relay = new Simulation.SimulatedKeys(3).Self;
        var state = StateOf(Tell(new Signal.Received(link, relay, report, bytes)));

        Assert.Equal(StateUpTo(expected).Progress, state.Progress);
    }

    [Theory, InlineData(true, 3), InlineData(false, 9)]
    [Row("G56")]
    public void A_new_seat_reads_the_others_before_it_takes_progress(bool isRecorded, long expected)
    {
        UseSeats("billing");

        var read = Tell(Heard(StatusOfOutsider(Newer))).OfType<GroupEffect.ReadSeats>().Single();
        Tell(new GroupSignal.Restored(Group, isRecorded ? Dumped : GroupState.None));

        var state = StateOf(Tell(new GroupSignal.SeatsRead(Group, read.Request)));
        Assert.Equal(StateUpTo(expected).Progress, state.Progress);
    }

    [Fact]
    [Row("G56")]
    public void What_operators_have_decided_since_a_dump_counts_without_the_handled_messages()
    {
        var (second, letters) = (StateUpTo(2).Progress.Except(StateUpTo(1).Progress), Logs(7, 1));
        var fifth = StateUpTo(5).Progress;
        var reset = Newer.Reset(1, fifth, new(WallClock, 1, fifth));
        var retried = Newer.Reopen(1, second, letters);
        var withoutSecond = Dumped.Progress.Except(second);

        Assert.Equal(fifth, AfterHearing(reset with { Progress = Newer.Progress }).Progress);
        Assert.Equal(withoutSecond, AfterHearing(retried).Progress);
        Assert.Equal(withoutSecond, AfterHearing(retried.Reopen(2, Logs(8, 1), letters)).Progress);
        Assert.Equal(letters, AfterHearing(Newer.Discard(letters)).Epoch.SentBack);
        Assert.True(AfterHearing(Newer.Delete(WallClock)).IsDeleted);

        // Release 0.6.0 records neither the start of a reset nor the owner.
        Assert.Equal(fifth, AfterHearing(Newer.Reset(1, fifth) with { Owner = null }).Progress);
        Assert.Equal(Dumped.Progress, AfterHearing(Newer with { Owner = null }).Progress);
    }

    [Fact]
    [Row("G56")]
    public void A_group_that_has_moved_or_is_older_than_its_record_here_brings_its_progress()
    {
        var moved = Billing.UpdatedBy(new("payment", 2) { Former = "billing" });
        var older = Billing with { Time = Billing.Time - 1 };
        var renamed = Billing.UpdatedBy(new("billing", 2));

        Assert.Equal(Newer.Progress, AfterHearing(Newer with { Owner = moved }).Progress);
        Assert.Equal(Newer.Progress, AfterHearing(Newer with { Owner = older }).Progress);
        Assert.Equal(Dumped.Progress, AfterHearing(Newer with { Owner = renamed }).Progress);
    }

    [Fact]
    public void A_group_that_was_restored_before_the_seats_were_listed_follows_the_latest_list()
    {
        GroupSeat own = new(Keys.Self, "billing"), other = new(Peer.Self, "mail");
        var status = StatusOfOutsider(Newer);
        Tell(
            new GroupSignal.Restored(Group, Dumped),
            new GroupSignal.SeatsListed(Group.Topic, new([own])));
        Assert.Equal(Dumped.Progress, StateOf(Tell(Heard(status))).Progress);

        Tell(new GroupSignal.SeatsListed(Group.Topic, new([own, other])));

        Assert.Equal(Newer.Progress, StateOf(Tell(Heard(status with { Version = 2 }))).Progress);
    }

    private static GroupStatus StatusOfOutsider(GroupState state) =>
        new("g", Peer.Self, 1, state) { Lifetime = TimeSpan.FromSeconds(10) };

    private GroupState AfterHearing(GroupState offered)
    {
        UseSeats("billing");
        return StateOf(
            Tell(new GroupSignal.Restored(Group, Dumped), Heard(StatusOfOutsider(offered))));
    }

    private void UseSeats(string application, bool hasPeerSeat = false)
    {
        GroupSeat own = new(Keys.Self, application), other = new(Peer.Self, "mail");
        _machine = new(new(Keys.Self, 0, "test", ""), Keys, () => 7);
        Tell(new GroupSignal.SeatsListed(Group.Topic, new(hasPeerSeat ? [own, other] : [own])));
    }
}
