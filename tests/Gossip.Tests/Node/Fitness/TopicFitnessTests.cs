using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Fitness;

/// <summary>The rules for a topic's condition, with a timeout of 15 seconds.</summary>
[Row("G27")]
public sealed class TopicFitnessTests
{
    private static readonly TopicObservation Alone = new()
    {
        Search = new() { MayHaveMembers = true, HasSilentAddress = true },
    };

    private static readonly MemberCopy Uncompared = new(Some.Author(1))
    {
        Stage = CatchUpStage.Established,
        HasTopic = true,
    };

    private static readonly MemberCopy Ahead = Uncompared with { LacksSince = TimeSpan.Zero };
    private static readonly MemberCopy Fetched = Uncompared with { FetchedAsOf = TimeSpan.Zero };
    private static readonly MemberCopy Other = Fetched with { Did = Some.Author(2) };

    private TopicFitness _fitness = Create(hasCaughtUp: false);

    [Fact]
    public void Without_an_answer_the_wait_ends_but_the_topic_is_not_current()
    {
        Assert.True(Judge(14, Alone) is { IsFirstWait: true, IsProblem: false });
        Assert.True(Judge(15, Alone)
            is { Cause: FitnessCause.NoAnswer, IsFirstWait: false, IsProblem: true });
        Assert.False(_fitness.HasCaughtUp);
        Assert.True(
            Judge(98, With(Ahead with { LacksSince = TimeSpan.FromSeconds(98) })).IsProblem);
        Assert.Equal(TopicCondition.Current, Judge(99, With(Fetched)).Condition);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 15)]
    public void A_node_that_dials_nobody_is_the_first_of_its_cluster(bool isKnown, int readyAt)
    {
        var seen = new TopicObservation { Search = new() { MayHaveMembers = isKnown } };
        Assert.Equal(readyAt, Enumerable.Range(0, 20).First(s => !Judge(s, seen).IsFirstWait));
        Assert.True(_fitness.HasCaughtUp);
    }

    [Fact]
    public void Entries_behind_deleted_ones_are_awaited_for_a_limited_time()
    {
        var seen = With(Fetched with { HasDeletedAwaited = true }) with
        {
            GapSearchTime = TimeSpan.FromSeconds(3),
        };
        Assert.True(Judge(100, seen).IsFirstWait);
        Assert.True(Judge(117, seen).IsFirstWait);
        Assert.True(Judge(118, seen)
            is { IsFirstWait: false, IsIncomplete: true, IsProblem: true });
        Assert.Equal(TopicCondition.Current, Judge(119, With(Fetched)).Condition);
    }

    [Fact]
    public void A_member_that_leaves_before_a_gap_is_given_up_interrupts_the_catch_up()
    {
        var withGap = With(Fetched with { HasDeletedAwaited = true });
        var dialingNobody = new TopicObservation { Search = new() { MayHaveMembers = true } };
        Judge(1, withGap);
        Assert.Equal(FitnessCause.Interrupted, Judge(50, dialingNobody).Cause);

        Judge(100, With(Ahead));
        Assert.True(Judge(101, withGap).IsFirstWait);
        Assert.Equal(TopicCondition.Current, Judge(102, With(Fetched)).Condition);
    }

    [Fact]
    public void The_timeout_runs_only_after_the_sender_has_disconnected()
    {
        Assert.True(Judge(1000, With(Ahead))
            is { IsFirstWait: true, Stage: CatchUpStage.Receiving });
        var withNewMember = With(Other with { Stage = CatchUpStage.Idle });
        Assert.True(Judge(1014, withNewMember).IsFirstWait);
        Assert.Equal(FitnessCause.Interrupted, Judge(1015, withNewMember).Cause);
    }

    [Fact]
    public void A_member_that_answers_at_the_last_moment_gets_time_for_a_round_once()
    {
        Assert.True(Judge(14, With(Uncompared)).IsFirstWait);
        Assert.True(Judge(28, With(Uncompared)).IsFirstWait);
        Assert.True(Judge(29, With(Uncompared))
            is { Cause: FitnessCause.NoAnswer, Stage: CatchUpStage.Searching });
    }

    [Fact]
    public void New_members_that_have_all_stopped_waiting_start_a_cluster()
    {
        Assert.True(Judge(15, With(Fetched with { Stage = CatchUpStage.Searching }))
            is { Cause: FitnessCause.NoAnswer, Stage: CatchUpStage.Idle });
        Assert.True(Judge(16, With(Fetched with { Stage = CatchUpStage.Idle })).IsConfirmed);
    }

    [Fact]
    public void A_searching_member_is_a_problem_only_after_its_own_timeout()
    {
        var seen = With(Fetched with { Stage = CatchUpStage.Searching });
        Judge(3, seen);
        Assert.True(Judge(18, seen) is { IsFirstWait: false, IsProblem: false, IsOverdue: true });
        Assert.True(Judge(22, seen) is { Cause: FitnessCause.NoAnswer, IsProblem: true });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_without_an_invitation_searches_only_while_it_expects_members(bool hasPolicy)
    {
        var seen = With(Uncompared) with { LacksPolicy = !hasPolicy, LacksInvitation = hasPolicy };
        var expecting = seen with { Search = new() { ExpectsMore = true } };
        Assert.Equal(CatchUpStage.Searching, Judge(1, expecting).Stage);
        Assert.True(Judge(2, seen) is { IsFirstWait: true, Stage: CatchUpStage.Idle });
    }

    [Fact]
    public void A_new_member_that_leaves_after_sending_all_interrupts_nothing()
    {
        Judge(1, With(Ahead with { Stage = CatchUpStage.Searching }));
        Judge(2, With(Fetched with { Stage = CatchUpStage.Searching }));
        Assert.True(Judge(99, With(Other with { Stage = CatchUpStage.Idle })).IsConfirmed);
    }

    [Fact]
    public void Every_connected_member_and_every_first_dial_is_waited_for()
    {
        Assert.True(Judge(1, With(Other, Uncompared)).IsFirstWait);
        Assert.True(Judge(2, With(Other, new(Some.Author(1)))).IsFirstWait);
        Assert.True(Judge(3, With(Other) with { Search = new() { IsDialing = true } }).IsFirstWait);
        Assert.True(Judge(99, With(Other, Ahead)).IsFirstWait);
        Assert.True(Judge(100, With(Other, Fetched)).IsConfirmed);
    }

    [Fact]
    public void A_member_that_is_catching_up_counts_only_with_what_it_has_afterwards()
    {
        Assert.True(Judge(99, With(Fetched with { Stage = CatchUpStage.Receiving })).IsFirstWait);
        var finished = Fetched with { CompleteSince = TimeSpan.FromSeconds(100) };
        Assert.True(Judge(101, With(finished)).IsFirstWait);
        Assert.True(
            Judge(102, With(finished with { FetchedAsOf = finished.CompleteSince })).IsConfirmed);
    }

    [Fact]
    public void New_members_start_a_cluster_as_soon_as_none_expects_another()
    {
        var idle = With(Fetched with { Stage = CatchUpStage.Idle });
        Assert.True(Judge(1, idle with { Search = new() { ExpectsMore = true } })
            is { IsFirstWait: true, Stage: CatchUpStage.Searching });
        Assert.True(Judge(2, With(Fetched with { Stage = CatchUpStage.Searching }))
            is { IsFirstWait: true, Stage: CatchUpStage.Idle });
        Assert.Equal(TopicCondition.Current, Judge(3, idle).Condition);
    }

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    [InlineData(false, false, true)]
    public void A_searching_member_that_lacks_the_topic_holds_up_a_node_that_has_just_started(
        bool hasJustStarted, bool isMemberIdle, bool isCurrent)
    {
        var stage = isMemberIdle ? CatchUpStage.Idle : CatchUpStage.Searching;
        var seen = With(new MemberCopy(Other.Did) { Stage = stage }) with
        {
            Search = new() { MayHaveMembers = true, HasJustStarted = hasJustStarted },
        };

        Assert.Equal(isCurrent, Judge(1, seen).Condition == TopicCondition.Current);
    }

    [Fact]
    public void Among_new_members_only_the_owner_ends_the_search_for_an_owned_topic()
    {
        var idle = Fetched with { Stage = CatchUpStage.Idle };
        var owned = With(idle) with { IsOwned = true, Owner = Other.Did };
        var emptyOwner = new MemberCopy(Other.Did) { Stage = CatchUpStage.Idle };
        var owner = Other with { Stage = CatchUpStage.Searching };

        Assert.True(Judge(1, owned) is { IsFirstWait: true, Stage: CatchUpStage.Searching });
        Assert.True(Judge(2, owned with { Members = [idle, emptyOwner] })
            is { IsFirstWait: true, Stage: CatchUpStage.Searching });
        Assert.True(Judge(3, owned with { Members = [idle, owner] })
            is { IsFirstWait: true, Stage: CatchUpStage.Idle });
        Assert.True(Judge(4, owned with { Members = [idle, idle with { Did = Other.Did }] })
            .IsConfirmed);
    }

    [Fact]
    public void Delivery_and_entities_must_reach_what_arrived_but_not_what_follows()
    {
        var seen = With(Fetched);
        Assert.True(Judge(1, seen with { IsDelivering = true, Position = 5 }).IsFirstWait);
        Assert.True(Judge(2, seen with { Position = 10, EntityPosition = 9 }).IsFirstWait);
        Assert.False(Judge(3, seen with { Position = 20, EntityPosition = 10 }).IsFirstWait);
    }

    [Fact]
    public void A_node_that_has_caught_up_is_current_offline_and_behind_only_after_a_while()
    {
        _fitness = Create(hasCaughtUp: true);
        Assert.True(Judge(0, Alone) is { Condition: TopicCondition.Current, IsFirstWait: false });
        Assert.Equal(TopicCondition.Current, Judge(9, With(Ahead)).Condition);
        Assert.True(Judge(10, With(Ahead))
            is { Condition: TopicCondition.Behind, IsProblem: true, IsFirstWait: false });
        Assert.True(Judge(11, With(Fetched)) is { IsProblem: false, IsConfirmed: true });
    }

    [Fact]
    public void Only_an_entry_that_stays_blocked_is_a_problem()
    {
        _fitness = Create(hasCaughtUp: true);
        var log = new LogId(Some.Author(1), 1, InvitationId.None);
        Assert.False(Judge(0, BlockedAt(1)).IsProblem);
        Assert.False(Judge(10, BlockedAt(2)).IsProblem);
        Assert.Equal(FitnessCause.Blocked, Judge(20, BlockedAt(2)).Cause);

        TopicObservation BlockedAt(long seq) =>
            Alone with { Blocked = [new(new(log, seq), new(log, 9))] };
    }

    [Fact]
    public void A_gap_is_a_problem_only_when_it_is_neither_filled_nor_given_up()
    {
        _fitness = Create(hasCaughtUp: true);
        var log = new LogId(Some.Author(1), 1, InvitationId.None);
        Assert.False(Judge(0, GapFrom(1)).IsProblem);
        Assert.False(Judge(10, GapFrom(5)).IsProblem);
        Assert.False(Judge(20, GapFrom(5)).IsProblem);
        Assert.Equal(FitnessCause.Blocked, Judge(22, GapFrom(5)).Cause);

        TopicObservation GapFrom(long seq) => Alone with
        {
            Blocked = [new(new(log, 9), new(log, 8)) { GapStart = seq }],
            GapSearchTime = TimeSpan.FromSeconds(2),
        };
    }

    [Fact]
    public void A_store_that_fails_never_ends_the_first_catch_up()
    {
        Assert.True(Judge(99, With(Fetched) with { CannotStore = true })
            is { Condition: TopicCondition.CannotStore, IsFirstWait: true, HasCaughtUp: false });
        Assert.False(_fitness.HasCaughtUp);
    }

    private static TopicFitness Create(bool hasCaughtUp) =>
        new(hasCaughtUp, TimeSpan.FromSeconds(15), TimeSpan.Zero);

    private static TopicObservation With(params MemberCopy[] members) =>
        Alone with { Members = [.. members] };

    private FitnessReport Judge(int second, TopicObservation seen) =>
        _fitness.Judge(seen, TimeSpan.FromSeconds(second));
}
