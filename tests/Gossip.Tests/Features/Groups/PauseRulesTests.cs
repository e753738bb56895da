using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Tests.Groups;

/// <summary>How pauses merge, and what workers make of them in virtual time.</summary>
[Row("G58")]
public sealed class PauseRulesTests
{
    [Fact]
    public void Decisions_merge_in_any_order_and_never_drop_that_of_the_group()
    {
        var all = Enumerable.Range(0, 400).Select(i => new GroupState
        {
            Pauses = new([new((ulong)(i % 100), i % 100 == 0 ? 1 : i * 37 % 50, i % 3 == 0)]),
        }).ToList();

        var merged = all.Aggregate((one, other) => one.Merge(other));

        Assert.Equal(merged, all.Aggregate((one, other) => other.Merge(one)));
        Assert.Equal(merged, Enumerable.Reverse(all).Chunk(7)
            .Select(part => part.Aggregate((one, other) => one.Merge(other)))
            .Aggregate((one, other) => one.Merge(other)));
        var stored = GroupStatusFormat.EncodeStored(merged);
        Assert.Equal(merged, GroupStatusFormat.DecodeStored(stored));
        Assert.Equal(GroupPauses.CountMax, merged.Pauses.All.Length);
        Assert.True(merged.Pauses.IsGroupPaused);
    }

    [Fact]
    public void A_resume_wins_with_a_clock_that_is_behind_and_only_a_deletion_ends_a_pause()
    {
        var paused = new GroupState
        {
            Exists = true,
            Pauses = GroupPauses.None.With(GroupPauses.Everyone, true, 5000),
        };
        var resumed = paused with { Pauses = paused.Pauses.With(GroupPauses.Everyone, false, 10) };

        Assert.False(paused.Merge(resumed).Pauses.IsGroupPaused);
        Assert.True(paused.Reset(1, MessageFrontier.Empty).Pauses.IsGroupPaused);
        Assert.False(paused.Merge(paused.Delete(6000).Create(null)).Pauses.IsGroupPaused);
    }

    [Fact]
    public void Pauses_under_load_repeat_and_lose_nothing_and_are_no_stall()
    {
        var group = new VirtualGroup { Handler = _ => (0.05, DeliveryOutcome.Handled) };
        group.Publish(Enumerable.Range(0, 3000).Select(number => $"k{number % 200}"));
        var (a, b) = (group.Start(), group.Start());
        group.Run(6);

        for (var round = 0; round < 3; round++)
        {
            a.Tell(new GroupCall.Pause(VirtualGroup.Id, default, GroupPauses.Everyone, true));
            group.Run(0.5);
            var attempts = group.Attempts;
            group.Run(100);
            Assert.Equal(attempts, group.Attempts);
            Assert.False(group.IsFinished);
            Assert.Empty(a.View.Stalls.Concat(b.View.Stalls));

            b.Tell(new GroupCall.Pause(VirtualGroup.Id, default, GroupPauses.Everyone, false));
            group.Run(1);
            Assert.True(group.Attempts > attempts);
        }

        group.Run(100, () => group.IsFinished);
        Assert.True(group.IsFinished);
        Assert.Equal(3000, group.Attempts);
    }
}
