using Google.Protobuf;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;
using Gossip.Tests.Protocol;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Groups;

/// <summary>The cases of the group protocol that its simulator scenario does not draw.</summary>
[Row("G23")]
public sealed partial class GroupCoordinatorTests
{
    private const long WallClock = 1_000_000;

    private static readonly GroupId Group = new(TopicId.OfPublic(new("news")), "g");
    private static readonly SimulatedKeys Keys = new(1);
    private static readonly SimulatedKeys Peer = new(2);
    private static readonly LogKey Log = LogKey.Of(Some.Log(1));

    private readonly Outbox _outbox = new();
    private GroupCoordinator _machine = new(new(Keys.Self, 0, "test", ""), Keys, () => 7);
    private TimeSpan _now = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_node_without_groups_sets_no_timer_and_sends_nothing() => Assert.Empty(Tell(
        new Signal.Started(),
        new Signal.Subscribed(new(1), Peer.Self, Group.Topic, true) { TakesPartInGroups = true },
        new Signal.PeerDown(new(1), "")));

    [Theory]
    [InlineData(2, "news", "test", true)]
    [InlineData(3, "news", "test", false)]
    [InlineData(2, "other", "test", false)]
    [InlineData(2, "news", "other", false)]
    public void A_status_counts_only_if_its_node_signed_it_for_this_topic_and_network(
        int signer, string topic, string network, bool counts)
    {
        var (bytes, _) = GroupStatusFormat.Encode(StatusOfPeer(1));
        var signature = new SimulatedKeys(signer)
            .Sign(GroupStatus.StatementOf(network, TopicId.OfPublic(new(topic)), bytes));

        var report = new GossipMessage.GroupReport(Group.Topic, bytes, signature, default);
        var effects = Tell(new Signal.Received(new(1), Peer.Self, report, 9));

        Assert.Equal(counts, effects.OfType<GroupEffect.Changed>().Any());
        Assert.Equal(!counts, effects.OfType<Effect.Refuse>().Any());
        Assert.Contains(new Effect.Credit(new(1), 9), effects);
    }

    [Fact]
    public void A_suspended_worker_neither_goes_on_nor_takes_the_others_for_dead()
    {
        var joining = StatusOfPeer(1) with { Granted = 0, Claims = 0, Role = WorkerRole.Joining };
        Tell(Join(), Heard(joining));
        Assert.Equal(MessageRange.AllBuckets, OwnStatus(Wait(1)).Granted);

        var effects = Wait(60);

        Assert.Equal(0UL, OwnStatus(effects).Granted);
        Assert.Equal(2, effects.OfType<GroupEffect.Changed>().Last().View.Workers.Length);
    }

    [Theory]
    [InlineData(TopicCondition.CannotStore, TopicCondition.Current, false)]
    [InlineData(TopicCondition.WaitingForPolicy, TopicCondition.Current, false)]
    [InlineData(TopicCondition.Behind, TopicCondition.Current, false)]
    [InlineData(TopicCondition.CatchingUp, TopicCondition.Behind, false)]
    [InlineData(TopicCondition.Behind, TopicCondition.CatchingUp, true)]
    [InlineData(TopicCondition.CannotStore, TopicCondition.CannotStore, true)]
    public void A_worker_declines_all_buckets_only_while_another_is_in_a_better_condition(
        TopicCondition own, TopicCondition other, bool works)
    {
        // The other worker ranks as low as it can, as if it had deleted messages of every bucket.
        var peer = StatusOfPeer(1) with { Condition = other, Declined = MessageRange.AllBuckets };
        Tell(new Signal.ConditionChanged(Group.Topic, own), Join(), Heard(peer));

        var status = OwnStatus(Wait(1));

        Assert.Equal(works ? WorkerRole.Working : WorkerRole.Joining, status.Role);
        Assert.Equal(works ? MessageRange.AllBuckets : 0, status.Claims);
        var alone = OwnStatus([.. Wait(4), .. Wait(4), .. Wait(4)]);
        Assert.Equal(MessageRange.AllBuckets, alone.Granted);
    }

    [Fact]
    public void Messages_that_the_other_side_of_a_partition_handled_too_are_counted()
    {
        JoinAndHandle(1, 2, 3, 4, 5);

        var effects = Tell(Heard(StatusOfPeer(3)));

        Assert.Equal(3, effects.OfType<GroupEffect.Changed>().Last().View.State.Duplicates);
    }

    [Fact]
    public void A_gap_between_handled_entries_stays_outside_the_progress()
    {
        JoinAndHandle(1, 2, 5);

        Assert.Equal(
            MessageFrontier.Of(
                MessageRange.Of(Log, new SeqRange(1, 2)), MessageRange.Of(Log, new SeqRange(5, 5))),
            OwnStatus(Wait(1)).State.Progress);
    }

    [Fact]
    public void A_leaving_worker_stays_until_a_connected_member_has_seen_its_last_status()
    {
        var left = new GroupEffect.Done(new(1));
        var member = new Signal.Subscribed(new(1), Peer.Self, Group.Topic, true)
        {
            TakesPartInGroups = true,
        };
        Effect[] effects =
            [.. Tell(Join(), member, new GroupCall.Leave(Group, left.Call, default)), .. Wait(1)];
        var last = effects.OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<Signal.Send>()
            .Select(send => (GossipMessage.GroupReport)send.Message).Last();
        Assert.True(GroupStatusFormat.TryDecode(last.Status, out var status));

        Assert.DoesNotContain(left, effects);
        Assert.DoesNotContain(left, Tell(Answer(1, status.Version - 1)));
        Assert.Contains(left, Tell(Answer(2, status.Version)));

        static Signal Answer(long version, long seen) => Heard(StatusOfPeer(1) with
        {
            Version = version,
            Seen = [(Keys.Self.Tag, seen)],
        });
    }

    /// <summary>Each entry has 100 kB, so the backlog is far more than is read ahead.
    /// </summary>
    [Fact]
    public void A_backlog_is_read_once_and_only_a_little_ahead_of_the_handlers()
    {
        const int Backlog = 500;
        var locate = Tell(Join()).OfType<GroupEffect.Locate>().Single();
        var effects = new Queue<Effect>(Tell(
            new GroupSignal.Located(Group, locate.Request, 0),
            new GroupSignal.Grown(Group, Backlog)));
        var (read, handled) = (0, 0);
        while (handled < Backlog)
        {
            // Reading is faster than handling: it goes on until the worker asks for no more.
            while (effects.TryDequeue(out var effect))
            {
                if (effect is GroupEffect.Read(_, var request, var after))
                {
                    Assert.Equal(read++, after);
                    var page = new GroupPage(after, read, [EntryAt(read, 100_000)]);
                    Run(new GroupSignal.PageRead(Group, request, page));
                }
            }

            Assert.InRange(read - handled, 1, 64);
            var fetch = new GroupCall.Fetch(Group, default, 9, default) { IsForHandler = true };
            var batch = Run(fetch).OfType<GroupEffect.Fetched>().Single().Deliveries;
            handled += batch.Length;
            Run(new GroupCall.Settle(
                Group, default, [.. batch.Select(d => new Settlement(d.Token, default))]));
        }

        Effect[] Run(Signal signal)
        {
            var caused = Tell(signal);
            Array.ForEach(caused, effects.Enqueue);
            return caused;
        }
    }

    [Fact]
    public void Progress_from_before_a_reset_counts_only_if_dead_letters_were_sent_back()
    {
        var (before, concurrent) = (StateUpTo(5), StateUpTo(9));
        var third = MessageFrontier.Of(MessageRange.Of(Log, new SeqRange(3, 3)));

        var reset = before.Reset(1, MessageFrontier.Empty);
        var reopened = before.Reopen(1, third, MessageFrontier.Empty);

        Assert.Same(reset, reset.Merge(concurrent));
        Assert.Equal(concurrent.Progress.Except(third), concurrent.Merge(reopened).Progress);
        Assert.Equal(concurrent.Merge(reopened), reopened.Merge(concurrent));
    }

    [Fact]
    public void Stored_progress_with_any_flipped_bit_is_not_believed()
    {
        var bytes = GroupStatusFormat.EncodeStored(StateUpTo(5));
        Assert.Equal(StateUpTo(5), GroupStatusFormat.DecodeStored(bytes));
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
        {
            var damaged = bytes.ToArray();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Null(GroupStatusFormat.DecodeStored(damaged));
        }
    }

    [Fact]
    public void The_status_of_a_topic_with_very_many_logs_still_fits_a_frame()
    {
        var many = MessageFrontier.Of(Enumerable.Range(1, 40_000)
            .Select(i => MessageRange.Of(new((ulong)i, 0), new SeqRange(1, i))));
        var state = new GroupState { Progress = many, Lost = many };

        var (bytes, isTruncated) =
            GroupStatusFormat.Encode(StatusOfPeer(1) with { State = state, Missing = many });

        Assert.True(isTruncated);
        Assert.InRange(bytes.Length, 1, WireLimits.GroupStatusBytesMax);
    }

    /// <summary>A retry of dead letters waits until every worker is in the current epoch.</summary>
    [Fact]
    public void The_view_shows_the_epoch_of_a_worker_on_another_node()
    {
        var retried = StateUpTo(1).Reopen(7, Logs(0, 1), MessageFrontier.Empty);

        var effects = Tell(Heard(StatusOfPeer(1) with { State = retried }));

        var view = effects.OfType<GroupEffect.Changed>().Last().View;
        Assert.Equal(7UL, view.State.Epoch.Id);
        Assert.True(Assert.Single(view.Workers).State.Epoch.Is(view.State.Epoch));
    }

    [Fact]
    public void A_peer_cannot_make_a_node_send_or_store_what_nobody_can_read()
    {
        var last = StateUpTo(1) with { Epoch = new(GroupStatusFormat.NumberMax, 1) };
        var large = StateUpTo(1).Reopen(1, Logs(0, 10_000), MessageFrontier.Empty);

        foreach (var state in new[] { last, large })
        {
            var effects = Tell(Heard(StatusOfPeer(1) with { State = state }));
            Assert.Single(effects.OfType<Effect.Refuse>());
            Assert.Empty(effects.OfType<GroupEffect.Changed>());
        }

        Assert.Null(GroupStatusFormat.DecodeStored(
            GroupStatusFormat.EncodeStored(last.Reset(1, MessageFrontier.Empty))));
    }

    [Fact]
    public void The_largest_status_that_a_node_can_be_led_to_send_is_accepted()
    {
        var many = Logs(0, 30_000);
        var nodes = Enumerable.Range(0, WireLimits.GroupNodesMax).Select(n => (ulong)n).ToArray();
        var state = new GroupState { Progress = many, Lost = many }
            .Reopen(1, FrontierFormat.Truncate(Logs(30_000, 5000), 40 * 1024), many);
        var attempts = new MessageAttempts(Log, new(Dot.SeqMax, int.MaxValue), int.MaxValue, 0);
        var record = new BucketRecord(long.MaxValue)
        {
            Attempts = [.. Enumerable.Repeat(attempts, BucketRecord.MessagesMax)],
        };

        var (bytes, _) = GroupStatusFormat.Encode(StatusOfPeer(1) with
        {
            State = state with
            {
                Epoch = state.Epoch with { Start = new(1, 1, Logs(40_000, 30_000)) },
                Records = new([.. Enumerable.Repeat(record, Buckets.Count)]),
            },
            Types = new(false, [.. Enumerable.Repeat(1UL, TypeSelection.TypesMax)]),
            Missing = many,
            Seen = [.. nodes.Select(node => (node, 1L))],
            Recipients = [.. nodes],
        });

        Assert.InRange(bytes.Length, 1, WireLimits.GroupStatusBytesMax);
        Assert.True(GroupStatusFormat.TryDecode(bytes, out _));
    }

    [Fact]
    public void Progress_from_a_peer_stops_growing_at_a_limit_and_a_reset_still_counts()
    {
        var effects = Tell([.. Enumerable.Range(1, 4).Select(n => Heard(StatusOfPeer(1) with
        {
            Version = n,
            State = new() { Progress = Logs(n * 20_000, 20_000) },
        }))]);
        var state = effects.OfType<GroupEffect.Changed>().Last().View.State;

        Assert.Equal(60_000, state.Progress.LogCount);
        Assert.Equal(RefusalCode.LimitReached, effects.OfType<Effect.Refuse>().Single().Code);
        var reset = state.Reset(1, StateUpTo(3).Progress);
        Assert.Equal((reset, true), state.MergeWithinLimits(reset));
    }

    [Fact]
    public void The_groups_of_peers_are_limited_for_each_topic_and_leave_room_for_own_ones()
    {
        var effects = Tell([.. Enumerable.Range(0, GroupCoordinator.GroupsOfPeersMax + 1)
            .Select(n => Heard(StatusOfPeer(1) with { Group = $"other-{n}" }))]);

        Assert.Single(effects.OfType<Effect.Refuse>());
        Assert.Single(Tell(Join()).OfType<GroupEffect.Done>());
        Assert.Empty(Tell(Heard(StatusOfPeer(1))).OfType<Effect.Refuse>());
    }

    [Fact]
    public void A_status_that_comes_back_after_it_has_expired_is_not_relayed_forever()
    {
        Tell(new Signal.Subscribed(new(2), Some.Author(3), Group.Topic, true)
        {
            TakesPartInGroups = true,
        });
        var heard = Heard(StatusOfPeer(1) with { Lifetime = TimeSpan.FromMilliseconds(100) });
        var status = ((GossipMessage.GroupReport)heard.Message).Status.ToArray();
        var rounds = 0;
        while (Tell(heard).OfType<Effect.Tell>().Select(tell => tell.Signal).OfType<Signal.Send>()
            .Select(send => send.Message).OfType<GossipMessage.GroupReport>()
            .FirstOrDefault(report => report.Status.Span.SequenceEqual(status)) is { } relayed)
        {
            Assert.InRange(++rounds, 1, 64);
            heard = heard with { Message = relayed };
            Wait(1);
        }

        Assert.InRange(rounds, 32, 64);
    }

    [Fact]
    public void A_deleted_group_does_not_come_back_from_a_member_that_missed_the_deletion()
    {
        var stale = StateUpTo(9).Reset(1, StateUpTo(7).Progress) with { LostEntries = 4 };
        Tell(new GroupSignal.Restored(Group, StateUpTo(5)), new GroupCall.Delete(Group, default));

        var idle = StatusOfPeer(1) with { Role = WorkerRole.None, State = stale };
        var deleted = StateOf(Tell(Heard(idle)));
        var reused = StateOf(Tell(Join()));

        Assert.Equal((true, false), (deleted.IsDeleted, deleted.Exists));
        Assert.Equal(
            deleted, GroupStatusFormat.DecodeStored(GroupStatusFormat.EncodeStored(deleted)));
        Assert.Equal((true, 0L), (reused.Exists, reused.LostEntries));
        Assert.Equal(MessageFrontier.Empty, reused.Merge(deleted).Merge(stale).Progress);
    }

    [Fact]
    public void A_group_with_a_live_worker_cannot_be_deleted()
    {
        var delete = new GroupCall.Delete(Group, new(1));
        Tell(Heard(StatusOfPeer(1) with { WorkerName = "shop-1" }));

        var (_, code, reason) = Assert.Single(Tell(delete).OfType<Effect.Decline>());
        Wait(10);

        Assert.Equal("group-in-use", code);
        Assert.Contains("shop-1", reason);
        Assert.True(StateOf(Tell(delete)).IsDeleted);
    }

    [Fact]
    public void A_worker_that_a_deletion_missed_continues_with_its_own_progress()
    {
        JoinAndHandle(1, 2, 3);
        var deleted = StateUpTo(1).Delete(WallClock);

        var state = StateOf(
            Tell(Heard(StatusOfPeer(1) with { Role = WorkerRole.None, State = deleted })));

        Assert.True(deleted.Merge(state).Exists);
        Assert.Equal(StateUpTo(3).Progress, deleted.Merge(state).Progress);
        var newer = deleted.Create(null);
        var skipping = state.Reset(ulong.MaxValue - 1, StateUpTo(9).Progress).Revive(deleted.Epoch);
        Assert.Equal(newer.Progress, newer.Merge(skipping).Progress);
        Assert.True(deleted.Reset(0, Logs(0, 1)).Epoch.Replaces(newer.Epoch));
    }

    [Fact]
    public void A_deletion_that_release_0_2_0_has_stored_as_a_reset_is_still_a_deletion()
    {
        var stored = StatusOfPeer(1) with
        {
            State = StateUpTo(5).Delete(WallClock) with { Exists = true },
        };

        var state = StateOf(Tell(new GroupSignal.Restored(Group, AsOfOldStore(stored).State)));

        Assert.Equal((false, true), (state.Exists, state.IsDeleted));
    }

    [Fact]
    public void Deleted_groups_leave_room_for_others_and_the_oldest_deletion_is_forgotten()
    {
        var deletions = Enumerable.Range(1, GroupCoordinator.DeletionsMax + 1).Select(n =>
            Heard(new($"old-{n}", Peer.Self, 1, StateUpTo(1).Delete(n * 1000L))
            {
                Lifetime = TimeSpan.FromSeconds(10),
            }));

        var effects = Tell([.. deletions, Heard(StatusOfPeer(1)), Join()]);

        Assert.DoesNotContain(effects, effect => effect is Effect.Refuse or Effect.Decline);
        Assert.Equal("old-1", Assert.Single(effects.OfType<GroupEffect.Forget>()).Group.Name);
    }

    [Fact]
    public void A_start_is_taken_back_for_real_progress_or_a_reset_but_not_for_its_own_echo()
    {
        var started = GroupState.None.Create(new(20, 1, StateUpTo(9).Progress)
        {
            IsConfirmed = true,
        });
        var earlier = GroupState.None.Create(new(10, 2, StateUpTo(4).Progress));
        var echo = AsOfOldStore(StatusOfPeer(1) with { State = started }).State;
        var reset = GroupState.None.Reset(1, StateUpTo(2).Progress);

        Assert.True(echo.Progress.IsEmpty);
        Assert.Equal(started, echo.Merge(started));
        Assert.Equal(
            started.Progress, started.Merge(echo.Reopen(1, Logs(0, 1), Logs(0, 1))).Progress);
        Assert.All(new[] { StateUpTo(3), earlier, reset }, real =>
        {
            Assert.Equal(real, started.Merge(real));
            Assert.Equal(real, real.Merge(started));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mistaken_start_loses_against_a_group_that_has_not_handled_anything(bool isOld)
    {
        var start = new GroupStart(20, 1, StateUpTo(9).Progress) { IsConfirmed = !isOld };
        var real = GroupState.None.Create(isOld ? null : GroupStart.AtOldest(10));
        Tell(new GroupSignal.Restored(Group, GroupState.None.Create(start)));

        var effects = Tell(Heard(StatusOfPeer(0) with { State = real }));

        Assert.Equal(real, StateOf(effects));
        Assert.Contains(new GroupEffect.Warn(Group, GroupWarning.StartTakenBack), effects);
    }

    [Fact]
    public void A_worker_that_restarts_first_waits_for_the_stored_types_and_warns_when_it_stops()
    {
        var placed = TypeSelection.Of([("placed", null)]);
        var both = new GroupTypes(1, TypeSelection.Of([("placed", null), ("canceled", null)]));
        var stored = GroupStatusFormat.EncodeStored(StateUpTo(0) with { Types = both });
        Tell(new GroupSignal.Restored(Group, GroupStatusFormat.DecodeStored(stored)!));
        var locate = Tell(Join(placed)).OfType<GroupEffect.Locate>().Single();
        Read(locate, 1);
        var fetch = new GroupCall.Fetch(Group, default, 1, TimeSpan.FromHours(1));

        var first = Delivered([.. Tell(fetch), .. Wait(1)]).Single();
        Settlement left = new(first.Token, DeliveryOutcome.LeftToOthers);
        Tell(new GroupCall.Settle(Group, default, [left]), fetch);
        Effect[] waiting = [.. Enumerable.Range(0, 55).SelectMany(_ => Wait(1))];
        Effect[] later = [.. Enumerable.Range(0, 6).SelectMany(_ => Wait(1))];

        Assert.True(first.OtherWorkersTypes.Includes("canceled"));
        Assert.Empty(Delivered(waiting));
        Assert.Equal(TypeSelection.None, Assert.Single(Delivered(later)).OtherWorkersTypes);
        Assert.Contains(new GroupEffect.Warn(Group, GroupWarning.TypesForgotten), later);
        Assert.Equal(placed, StateOf(later).Types.Selection);
    }

    [Fact]
    public void A_worker_that_handles_a_message_and_leaves_ends_the_probation_of_its_bucket()
    {
        RestoreAfterCrash(suspects: 0);
        JoinAndRead(1);
        var fetch = new GroupCall.Fetch(Group, default, 1, TimeSpan.FromHours(1));
        var delivery = Delivered([.. Tell(fetch), .. Wait(1)]).Single();
        Tell(new GroupCall.Settle(Group, default, [new(delivery.Token, default)]));

        var state = StateOf([.. Tell(new GroupCall.Leave(Group, default, default)), .. Wait(1)]);

        var record = state.Records.All[delivery.Entry.BucketOf(0)];
        Assert.Equal((false, false), (record.IsHeld, record.IsOnProbation));
    }

    [Fact]
    public void A_suspect_waits_for_the_messages_of_other_groups_and_then_they_wait_for_it()
    {
        var other = Group with { Name = "other" };
        Read(Tell(Join() with { Group = other }).OfType<GroupEffect.Locate>().Single(), 1, 2);
        var fetch = new GroupCall.Fetch(Group, default, 1, TimeSpan.FromHours(1));
        var running = Delivered(Tell(fetch with { Group = other })).Single();
        RestoreAfterCrash(suspects: 1);
        JoinAndRead(3);

        Assert.Empty(Delivered([.. Tell(fetch), .. Wait(0.25)]));
        Effect[] effects =
        [
            .. Tell(new GroupCall.Settle(other, default, [new(running.Token, default)])),
            .. Tell(fetch with { Group = other }),
            .. Wait(0.25),
            .. Wait(0.25),
            .. Tell(new GroupSignal.Due(other, _now)),
        ];

        Assert.Equal(3, Assert.Single(Delivered(effects)).Entry.Position);
    }

    [Fact]
    public void The_types_of_a_worker_that_has_gone_are_kept_while_it_may_be_restarting()
    {
        var settings = Join(TypeSelection.Of([("placed", null)])).Settings;
        var others = new OtherWorkersTypes(settings);
        var both = TypeSelection.Of([("placed", null), ("canceled", null)]);
        others.Follow([StatusOfPeer(1) with { Types = both }], _now);
        others.Follow([], _now);

        others.Expire(_now + TimeSpan.FromSeconds(59));
        Assert.Equal(TypeSelection.Of([("canceled", null)]), others.Wanted);
        others.Expire(_now + TimeSpan.FromSeconds(60));
        Assert.Equal((TypeSelection.None, GroupProblems.None), (others.Wanted, others.Problems));
    }

    [Fact]
    public void A_suspect_waits_until_the_store_and_a_member_have_its_attempt()
    {
        RestoreAfterCrash(suspects: 1);
        JoinAndRead(1, 2);
        var fetch = new GroupCall.Fetch(Group, default, 9, TimeSpan.FromMinutes(1));
        var member = new Signal.Subscribed(new(1), Peer.Self, Group.Topic, true)
        {
            TakesPartInGroups = true,
        };

        Effect[] waiting = [.. Tell(member, fetch, fetch), .. Wait(0.1)];
        var seen = Tell(Heard(StatusOfPeer(0) with
        {
            Role = WorkerRole.None,
            Seen = [(Keys.Self.Tag, OwnStatus(waiting).Version)],
        }));

        Assert.Empty(waiting.OfType<GroupEffect.Fetched>());
        Assert.Equal(
            [new MessageAttempts(Log, new(1, 0), 0, AttemptState.Running)],
            StateOf(waiting).Records.All.SelectMany(record => record.Attempts)
                .Where(attempts => attempts.State != AttemptState.Suspected));
        Assert.Single(Assert.Single(seen.OfType<GroupEffect.Fetched>()).Deliveries);
    }

    /// <summary>If these changed, workers of two versions would pass over each other's messages.
    /// </summary>
    [Fact]
    public void The_bucket_of_a_message_never_changes() => Assert.Equal(
        (18, 48),
        (Buckets.Of(default, 0, new(default, [new("partition-key", "customer-ä")])),
            Buckets.Of(new(new(1, 0, 0, 0)), 2, new(new byte[1]))));

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public void Only_a_member_whose_hello_announces_groups_takes_part(
        bool hasGroups, bool isMember, bool takesPart)
    {
        var options = new GossipOptions();
        var session = new PeerSession(
            new(1), Peer.Self, null, new(1), new(Keys.Self, 0, "test", ""), options,
            isMember: isMember);
        var hello = Handshake.Own(new(Peer.Self, 0, "test", ""), new(2), options);
        var (topic, deadLetters) = (new TopicRef("news"), Group.DeadLetterTopic(false));
        Signal[] signals =
        [
            new Signal.Started(),
            new Signal.TopicCarried(deadLetters.Id, deadLetters.Name),
            new Signal.TopicCarried(topic.Id, topic.Name),
            FrameOf(hello with { HasGroups = hasGroups }),
            FrameOf(new GossipMessage.Subscribe(TopicToken.Of(new(1), new(2), topic.Id))),
            FrameOf(new GossipMessage.Subscribe(TopicToken.Of(new(1), new(2), deadLetters.Id))),
        ];

        Array.ForEach(signals, signal => session.Handle(signal, default, _outbox));

        var shared = _outbox.Drain().OfType<Effect.Tell>().Select(tell => tell.Signal)
            .OfType<Signal.Subscribed>().ToDictionary(subscribed => subscribed.Topic);
        Assert.Equal(takesPart, shared[topic.Id].TakesPartInGroups);
        Assert.Equal(takesPart, shared.ContainsKey(deadLetters.Id));

        static Signal FrameOf(GossipMessage message) =>
            new Signal.Frame(new(1), MessageCodec.Encode(message, null));
    }

    private static GroupCall.Join Join(TypeSelection? types = null)
    {
        var settings = new ConsumerGroupOptions { JoinTimeout = default }.ToSettings(Keys.Self);
        return new(Group, default, settings with { Types = types ?? TypeSelection.All });
    }

    /// <summary>Leaves out the fields that release 0.2.0 did not store.</summary>
    private static GroupStatus AsOfOldStore(GroupStatus status)
    {
        var message = Proto.GroupStatus.Parser.ParseFrom(GroupStatusFormat.Encode(status).Bytes);
        (message.Selection, message.State.Start) = (null, null);
        (message.State.Selection, message.State.SelectionVersion) = (null, 0);
        (message.State.DeletedIn, message.State.Records) = (0, ByteString.Empty);
        Assert.True(GroupStatusFormat.TryDecode(message.ToByteArray(), out var old));
        return old;
    }

    private static GroupState StateOf(Effect[] effects) =>
        effects.OfType<GroupEffect.Changed>().Last().View.State;

    private static MessageFrontier Logs(int first, int count) => MessageFrontier.Of(
        Enumerable.Range(first, count)
            .Select(i => MessageRange.Of(new((ulong)i, 0), new SeqRange(1, 1))));

    private static GroupState StateUpTo(long seq) => new()
    {
        Exists = true,
        Progress = MessageFrontier.Of(new MessageRange(Log, new(1, 0), new(seq + 1, 0))),
    };

    private static GroupStatus StatusOfPeer(long seq) => new("g", Peer.Self, 1, StateUpTo(seq))
    {
        Lifetime = TimeSpan.FromSeconds(10),
        Role = WorkerRole.Working,
        Claims = MessageRange.AllBuckets,
        Granted = MessageRange.AllBuckets,
    };

    private static Signal.Received Heard(GroupStatus status)
    {
        var (bytes, _) = GroupStatusFormat.Encode(status);
        var signature = Peer.Sign(GroupStatus.StatementOf("test", Group.Topic, bytes));
        var report = new GossipMessage.GroupReport(Group.Topic, bytes, signature, default);
        return new(new(1), Peer.Self, report, 0);
    }

    private static GroupEntry EntryAt(int seq, int bytes)
    {
        var header = Some.Header(Some.Log(1), seq) with { PayloadCount = 1 };
        var id = new EntryId(new((ulong)seq, 0, 0, 0));
        var payloads = PayloadCodec.Encode([new(new byte[bytes])]);
        return new(seq, Log, new(new(header, id, default, default), payloads));
    }

    private static GroupStatus OwnStatus(Effect[] effects) => effects.OfType<GroupEffect.Changed>()
        .Last().View.Workers.Single(worker => worker.Node == Keys.Self);

    private static IEnumerable<GroupDelivery> Delivered(Effect[] effects) =>
        effects.OfType<GroupEffect.Fetched>().SelectMany(fetched => fetched.Deliveries);

    private void RestoreAfterCrash(int suspects)
    {
        var crashed = new BucketRecord(1) { IsHeld = true, Suspects = suspects };
        var records = new BucketRecords([.. Enumerable.Repeat(crashed, Buckets.Count)]);
        Tell(new GroupSignal.Restored(Group, StateUpTo(0) with { Records = records }));
    }

    private void JoinAndRead(params int[] slots) =>
        Read(Tell(Join()).OfType<GroupEffect.Locate>().Single(), slots);

    private void Read(GroupEffect.Locate locate, params int[] slots)
    {
        var read = Tell(
            new GroupSignal.Located(locate.Group, locate.Request, 0),
            new GroupSignal.Grown(locate.Group, slots[^1]))
            .OfType<GroupEffect.Read>().Single();
        var page = new GroupPage(0, slots[^1], [.. slots.Select(seq => EntryAt(seq, 1))]);
        Tell(new GroupSignal.PageRead(locate.Group, read.Request, page));
    }

    private void JoinAndHandle(params int[] slots)
    {
        JoinAndRead(slots);
        var deliveries = Tell(new GroupCall.Fetch(Group, default, slots.Length, default))
            .OfType<GroupEffect.Fetched>().Single().Deliveries;
        Tell(new GroupCall.Settle(
            Group, default, [.. deliveries.Select(d => new Settlement(d.Token, default))]));
    }

    private Effect[] Wait(double seconds)
    {
        _now += TimeSpan.FromSeconds(seconds);
        return Tell(new GroupSignal.Due(Group, _now));
    }

    private Effect[] Tell(params Signal[] signals)
    {
        Array.ForEach(signals, signal => _machine.Handle(signal, new(_now, WallClock), _outbox));
        var effects = _outbox.Drain();
        return
        [
            .. effects,
            .. effects.OfType<GroupEffect.Flush>()
                .SelectMany(flush => Tell(new GroupSignal.Flushed(flush.Group, flush.Version))),
        ];
    }
}
