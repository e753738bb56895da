using Gossip.Actors;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Groups;

/// <summary>What counts as a stall, in virtual time and with the default options.</summary>
public sealed partial class GroupCoordinatorTests
{
    [Fact]
    public void A_held_message_is_reported_after_45_seconds_and_until_it_is_settled()
    {
        JoinAndRead(1, 2, 3);
        var held = FetchNow(1).Single();

        Assert.Empty(StallsDuring(44));
        var stall = Assert.Single(StallsDuring(200));

        Assert.Equal(StallCause.Held, stall.Cause);
        Assert.Equal(Buckets.Bit(held.Entry.BucketOf(0)), stall.Buckets);
        SettleNow([held], DeliveryOutcome.Handled);
        Assert.Empty(StallsDuring(10));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    public void A_slow_client_that_works_through_a_backlog_is_not_stuck(int batchSize)
    {
        JoinAndRead([.. Enumerable.Range(1, 20)]);
        var handled = 0;
        while (FetchNow(batchSize) is [_, ..] batch)
        {
            foreach (var delivery in batch)
            {
                Assert.Empty(StallsDuring(40));
                SettleNow([delivery], DeliveryOutcome.Handled);
                handled++;
            }
        }

        Assert.Equal(20, handled);
        Assert.Empty(StallsDuring(100));
    }

    [Fact]
    public void A_topic_that_waits_for_shared_handlers_is_stuck_only_when_they_finish_nothing()
    {
        var pool = new HandlerPool();
        var join = Join() with { Settings = Join().Settings with { SharedPool = pool } };
        Read(Tell(join).OfType<GroupEffect.Locate>().Single(), 1);
        for (; pool.MessagesFinished < 3; pool.MessagesFinished++)
        {
            Assert.Empty(StallsDuring(40));
        }

        Assert.Equal(StallCause.NotFetched, Assert.Single(StallsDuring(50)).Cause);
    }

    [Fact]
    public void A_wait_for_work_ends_only_when_a_message_can_be_fetched()
    {
        JoinAndRead(1);
        var held = FetchNow(1).Single();
        var answer = new GroupEffect.Done(new(7));

        Assert.DoesNotContain(answer, Tell(new GroupCall.WaitForWork(Group, answer.Call)));
        Assert.Contains(answer, Tell(
            new GroupCall.Settle(Group, default, [new(held.Token, DeliveryOutcome.Returned)])));
        Assert.Single(FetchNow(1));
    }

    [Fact]
    public void Messages_that_a_busy_handler_returns_untried_are_not_stuck()
    {
        JoinAndRead([.. Enumerable.Range(1, 20)]);
        for (var i = 0; i < 20; i++)
        {
            var batch = FetchNow(20);
            Assert.Empty(StallsDuring(10));
            SettleNow(batch[..1], DeliveryOutcome.Handled);
            SettleNow(batch[1..], DeliveryOutcome.Returned);
        }
    }

    [Theory]
    [InlineData(nameof(DeliveryOutcome.Failed), nameof(StallCause.Retried))]
    [InlineData(nameof(DeliveryOutcome.Returned), nameof(StallCause.Retried))]
    [InlineData(nameof(DeliveryOutcome.LeftToOthers), nameof(StallCause.WorkersDiffer))]
    public void A_message_that_is_never_finished_is_reported(string outcome, string cause)
    {
        JoinAndRead(1);
        for (var second = 0; second < 44; second++)
        {
            SettleNow(FetchNow(1), Enum.Parse<DeliveryOutcome>(outcome));
            Assert.Empty(StallsDuring(1));
        }

        var stall = Assert.Single(StallsDuring(3));

        Assert.Equal(cause, $"{stall.Cause}");
        Assert.Equal(new(EntryAt(1, 1).Entry.Id, 0), stall.Message);
    }

    [Theory]
    [InlineData(7, false, nameof(StallCause.Retried))]
    [InlineData(1, false, "")]
    [InlineData(1, true, nameof(StallCause.EndsProcess))]
    [InlineData(0, true, "")]
    public void The_attempts_of_earlier_workers_count_towards_a_stall(
        int count, bool wasRunning, string cause)
    {
        var state = wasRunning ? AttemptState.Running : AttemptState.Failed;
        var record = new BucketRecord(1)
        {
            Attempts = [new(Log, new(1, 0), count, state)],
            IsAbridged = true,
        };
        var records = BucketRecords.None.All.SetItem(EntryAt(1, 1).BucketOf(0), record);
        Tell(new GroupSignal.Restored(Group, StateUpTo(0) with { Records = new(records) }));
        JoinAndRead(1);

        Assert.Equal(cause, $"{StallsDuring(1).SingleOrDefault()?.Cause}");
    }

    [Fact]
    public void Messages_that_nothing_fetches_are_reported()
    {
        JoinAndRead(1);
        AssertBecomesStuck(StallCause.NotFetched);
    }

    [Fact]
    public void A_read_that_the_store_does_not_answer_is_reported()
    {
        Tell(Join());
        AssertBecomesStuck(StallCause.Store);
    }

    [Fact]
    public void Buckets_that_stay_on_an_unfit_node_are_reported()
    {
        JoinAndHandle(1);
        Tell(new Signal.ConditionChanged(Group.Topic, TopicCondition.Behind));
        AssertBecomesStuck(StallCause.NodeUnfit);
    }

    [Fact]
    public void An_idle_worker_on_a_node_that_has_met_no_member_is_not_stuck()
    {
        JoinAndHandle(1);
        Tell(new Signal.ConditionChanged(Group.Topic, TopicCondition.CatchingUp));
        Assert.Empty(StallsDuring(100));
    }

    [Fact]
    public void The_buckets_of_an_absent_pinned_worker_are_reported()
    {
        var settings = Join().Settings with { Name = "a", Pinned = ["a", "b"] };
        var locate = Tell(Join() with { Settings = settings })
            .OfType<GroupEffect.Locate>().Single();
        Tell(new GroupSignal.Located(Group, locate.Request, 0));

        var stall = AssertBecomesStuck(StallCause.Unassigned);
        Assert.Equal(~locate.Buckets, stall.Buckets);
        Assert.Contains("PinnedWorkers", RemedyFor(stall));
        Assert.DoesNotContain("PinnedWorkers", RemedyFor(stall with { IsPinned = false }));

        static string RemedyFor(GroupStall stall) => GroupProblemText.ProblemOf(
            new(Group, GroupState.None, [], default) { Stalls = [stall] }, new("news")).Remedy;
    }

    [Fact]
    [Row("G58")]
    public void The_buckets_of_a_paused_pinned_worker_are_not_reported()
    {
        var settings = Join().Settings with { Name = "a", Pinned = ["a", "b"] };
        Tell(Join() with { Settings = settings });
        Tell(Heard(StatusOfPeer(1) with
        {
            WorkerName = "b",
            Role = WorkerRole.Joining,
            IsPaused = true,
            Claims = 0,
            Granted = 0,
            Lifetime = TimeSpan.FromHours(1),
        }));

        Assert.DoesNotContain(StallsDuring(100), stall => stall.Cause == StallCause.Unassigned);
    }

    [Fact]
    public void The_report_of_stalls_can_be_turned_off()
    {
        var options = new ConsumerGroupOptions { StuckAfter = Timeout.InfiniteTimeSpan };
        Tell(Join() with { Settings = options.ToSettings(Keys.Self) });

        Assert.Empty(StallsDuring(200));
        Assert.Throws<ArgumentException>(
            () => (options with { StuckAfter = TimeSpan.Zero }).ToSettings(Keys.Self));
    }

    private GroupStall AssertBecomesStuck(StallCause cause)
    {
        Assert.Empty(StallsDuring(44));
        var stall = Assert.Single(StallsDuring(4));
        Assert.Equal(cause, stall.Cause);
        return stall;
    }

    private GroupStall[] StallsDuring(int seconds) =>
    [
        .. Enumerable.Range(0, seconds).SelectMany(_ => Wait(1)).OfType<GroupEffect.Changed>()
            .SelectMany(changed => changed.View.Stalls).Distinct(),
    ];

    private GroupDelivery[] FetchNow(int count) =>
        [.. Delivered(Tell(new GroupCall.Fetch(Group, default, count, default)))];

    private void SettleNow(GroupDelivery[] deliveries, DeliveryOutcome outcome) => Tell(
        new GroupCall.Settle(
            Group, default, [.. deliveries.Select(each => new Settlement(each.Token, outcome))]));
}
