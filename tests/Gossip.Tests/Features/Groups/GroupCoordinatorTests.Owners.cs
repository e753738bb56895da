using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Groups;

public sealed partial class GroupCoordinatorTests
{
    private static readonly GroupOwner Billing = new("billing", 1) { Time = 5, IsFounder = true };

    [Fact]
    [Row("G54")]
    public void A_worker_that_loses_its_group_marks_no_running_message_as_handled()
    {
        Read(Tell(JoinAs("shipping")).OfType<GroupEffect.Locate>().Single(), 1, 2, 3);
        var running = Delivered(Tell(new GroupCall.Fetch(Group, default, 3, default))).ToList();
        Assert.Equal(3, running.Count);
        Tell(new GroupCall.Settle(Group, default, [new(running[0].Token, default)]));

        Tell(Heard(StatusOfPeer(1) with { State = new() { Exists = true, Owner = Billing } }));
        Tell(new GroupCall.Settle(
            Group, default, [.. running.Skip(1).Select(d => new Settlement(d.Token, default))]));

        var view = Wait(1).OfType<GroupEffect.Changed>().Last().View;
        Assert.True(view.State.Progress.IsEmpty);
        Assert.Equal(Peer.Self, Assert.Single(view.Workers).Node);
        Assert.Equal(new WorkerHold.OtherApplication("billing", "shipping"), view.Hold);
    }

    [Theory, InlineData("shipping", false), InlineData("billing", true), InlineData("", true)]
    [Row("G54")]
    public void No_message_waits_for_the_types_of_another_application(string other, bool waits)
    {
        var join = JoinAs("billing");
        Tell(join with { Settings = join.Settings with { Types = TypeSelection.None } });

        Tell(Heard(StatusOfPeer(1) with { Application = other, Types = TypeSelection.All }));

        var view = Wait(1).OfType<GroupEffect.Changed>().Last().View;
        Assert.Equal(waits, view.Problems.HasFlag(GroupProblems.TypesDiffer));
    }

    [Fact]
    [Row("G54")]
    public void States_agree_on_the_owner_in_any_order_and_a_deletion_frees_the_name()
    {
        var moved = Billing.UpdatedBy(new("payment", 2) { Former = "billing" });
        GroupOwner?[] owners = [null, Billing, moved, Billing with { Application = "z", Time = 6 }];
        var states = Array.ConvertAll(owners, owner => StateUpTo(1) with { Owner = owner });

        Assert.All(
            from one in states
            from two in states
            from three in states
            select new[] { one, two, three },
            some => Assert.Equal(
                some[0].Merge(some[1]).Merge(some[2]).Owner,
                some[2].Merge(some[1].Merge(some[0])).Owner));
        Assert.Equal(moved, states.Aggregate((all, next) => all.Merge(next)).Owner);
        Assert.Null(states[1].Delete(WallClock).Create(null).Merge(states[2]).Owner);
    }

    [Fact]
    [Row("G54")]
    public void A_worker_asks_the_members_again_when_its_hold_ends()
    {
        var member = new Signal.Subscribed(new(1), Peer.Self, Group.Topic, true)
        {
            TakesPartInGroups = true,
        };
        var old = Group with { Name = "old" };
        Tell(new GroupSignal.Restored(old, StateUpTo(1) with { Owner = Billing }));
        Tell(member, JoinAs("billing"));
        Wait(5);

        // The member has seen every status so far, and may have a worker that is held too.
        Tell(Heard(StatusOfPeer(1) with
        {
            State = GroupState.None,
            Role = WorkerRole.None,
            Seen = [(Keys.Self.Tag, (WallClock * 1000) + 1000)],
        }));
        Tell(new GroupCall.Delete(old, default));

        Assert.Equal(WorkerRole.Joining, OwnStatus(Wait(1)).Role);
    }

    [Theory]
    [InlineData(-1, true, true), InlineData(1, true, false), InlineData(-1, false, false)]
    [Row("G54")]
    public void An_idle_group_waits_only_if_it_was_founded_after_the_one_with_its_handler(
        int otherSince, bool isFounder, bool waits)
    {
        var idle = GroupState.None.Create(GroupStart.AtOldest(Billing.Time));
        Tell(new GroupSignal.Restored(Group, idle with { Owner = isFounder ? Billing : null }));
        Tell(JoinAs("billing"));

        // Another process has finished the topic's first message in a group of its own.
        var other = StateUpTo(1) with { Owner = Billing with { Time = Billing.Time + otherSince } };
        Tell(Heard(StatusOfPeer(1) with { Group = "other", State = other }));

        var view = Wait(5).OfType<GroupEffect.Changed>().Last(each => each.View.Id == Group).View;
        Assert.Equal(waits ? new WorkerHold.Renamed("other") : null, view.Hold);
    }

    [Fact]
    [Row("G54")]
    public void A_group_moves_if_its_worker_meets_the_former_application_after_it_has_begun()
    {
        var (join, payment) = (Join(), new GroupOwner("payment", 1));
        var moving = payment with { Former = "billing" };
        Tell(join with { Settings = join.Settings with { Owner = moving } });

        Tell(Heard(StatusOfPeer(1) with { State = StateUpTo(1) with { Owner = Billing } }));

        // The next deployment no longer names the former application.
        var owner = StateOf(Wait(5)).Owner!;
        Assert.True(owner.Admits(payment));
        Assert.True(owner.Admits(Billing));
    }

    private static GroupCall.Join JoinAs(string application) =>
        Join() with { Settings = Join().Settings with { Owner = new(application, 1) } };
}
