using Google.Protobuf;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Wire;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Groups;

/// <summary>A failure delays only its own key. All times are virtual.</summary>
[Row("G55")]
public sealed class WaitingKeyTests
{
    private static readonly (double, DeliveryOutcome?) Succeeds = (0.001, DeliveryOutcome.Handled);
    private static readonly (double, DeliveryOutcome?) Fails = (0.001, DeliveryOutcome.Failed);
    private static readonly string[] Keys = VirtualGroup.KeysOfOneBucket(40);

    [Theory]
    [InlineData(1), InlineData(8)]
    public void Retries_that_time_out_leave_handlers_for_the_other_messages(int handlers)
    {
        var group = new VirtualGroup(new() { MaxConcurrency = handlers });
        group.Handler = message => message.Key is null ? Succeeds : (5, DeliveryOutcome.Failed);
        group.Start();
        group.Publish(Enumerable.Range(0, 200).Select(number => $"{number}"));
        group.Run(3000, () => group.Messages.TrueForAll(message => message.Attempt > 1));

        group.Publish(new string?[1000]);
        group.Run(handlers == 1 ? 7 : 1);

        Assert.All(group.Messages.Skip(200), message => Assert.NotNull(message.FinishedAt));
    }

    [Fact]
    public void Beyond_the_limit_only_the_bucket_of_a_failing_key_waits_and_that_is_reported()
    {
        var group = new VirtualGroup { Handler = m => m.Key == Keys[0] ? Fails : Succeeds };
        var node = group.Start();
        group.Publish(Enumerable.Range(0, 30_000).Select(number => Keys[number % 2]));
        group.Publish(Enumerable.Range(0, 1000).Select(number => $"other-{number}"));
        group.Run(120);

        var passed = group.Messages.Count(m => m.Key == Keys[1] && m.FinishedAt is not null);
        Assert.InRange(passed, 8000, MessagePicker.WaitingMax);
        Assert.All(
            group.Messages.Where(message => Buckets.HashOf(message.Key!) % Buckets.Count != 0),
            message => Assert.NotNull(message.FinishedAt));
        Assert.Contains(new GroupStall(StallCause.TooManyWaiting, 1), node.View.Stalls);
        Assert.InRange(GroupStatusFormat.EncodeStored(node.View.State).Length, 1, 130_000);

        group.Handler = _ => Succeeds;
        group.Run(120, () => group.IsFinished);
        group.Run(2);
        Assert.True(group.IsFinished);
        Assert.Empty(node.View.Stalls);
        Assert.Equal(2, node.View.State.Progress.StepCount);
    }

    [Fact]
    public void A_failing_message_is_all_that_the_progress_lacks_unless_one_node_keeps_the_order()
    {
        Assert.Equal((1, 999), LagAndHandled(new()));
        Assert.Equal((990, 10), LagAndHandled(new() { RunOnOneNode = true }));

        static (long, int) LagAndHandled(ConsumerGroupOptions options)
        {
            var group = new VirtualGroup(options);
            group.Handler = message => message == group.Messages[10] ? Fails : Succeeds;
            var node = group.Start();
            group.Publish(new string?[1000], perEntry: 1);
            group.Run(30);
            var progress = node.View.State.Progress;
            var all = MessageRange.Of(progress.Logs.Single().Log, new SeqRange(1, 1000));
            return (
                MessageFrontier.Of(all).Except(progress).CountEntries(),
                group.Messages.Count(message => message.FinishedAt is not null));
        }
    }

    [Fact]
    public void A_slow_message_holds_up_only_its_key_even_while_its_bucket_is_to_move()
    {
        var group = new VirtualGroup();
        group.Handler = m => m == group.Messages[0] ? (600, DeliveryOutcome.Handled) : Succeeds;
        group.Start();
        group.Publish([Keys[0], Keys[0], Keys[1]]);
        group.Run(6);
        Assert.NotNull(group.Messages[2].FinishedAt);

        // Sooner or later, one of the new workers gets the bucket.
        while (!group.Nodes.Skip(1).Any(IsWaitingForBucket))
        {
            group.Start();
            group.Run(2);
        }

        group.Publish([Keys[1]]);
        group.Run(2);
        Assert.NotNull(group.Messages[3].FinishedAt);
        Assert.Equal(0, group.Messages[1].Attempt);
        group.Run(600);
        Assert.Equal(4, group.Attempts);
        Assert.DoesNotContain(group.Nodes, IsWaitingForBucket);

        static bool IsWaitingForBucket(VirtualGroup.Node node) =>
            node.View.Workers.Count(worker => Buckets.Has(worker.Claims, 0)) > 1;
    }

    [Fact]
    public void A_bucket_moves_although_all_its_messages_are_slow()
    {
        var group = new VirtualGroup();
        group.Handler = message => (3 + (message.Slot.Index % 5), DeliveryOutcome.Handled);
        var first = group.Start();
        group.Publish(Enumerable.Range(0, 3000).Select(number => Keys[number % Keys.Length]));
        group.Run(20);

        for (var i = 0; i < 6; i++)
        {
            group.Start();
            group.Run(40);
            Assert.Single(first.View.Workers, worker => Buckets.Has(worker.Claims, 0));
        }

        Assert.False(Buckets.Has(first.View.Workers[^1].Claims, 0));
    }

    [Fact]
    public void Retries_last_twelve_hours_from_the_first_failure_through_restarts()
    {
        var group = new VirtualGroup(new() { WorkerTimeout = TimeSpan.FromHours(1) });
        group.Handler = message => message.Before is null ? Fails : Succeeds;
        group.Publish([.. Keys, Keys[0]]);
        var node = group.Start();
        for (var hour = 1; hour < 12; hour++)
        {
            group.Run(3600);
            node.Leave();
            group.Run(1);
            node = group.Start(node.View.State);
        }

        group.Run(3580);
        Assert.Empty(group.DeadLetters);
        Assert.All(group.Messages[..^1], message => Assert.InRange(message.Attempt, 700, 740));
        group.Run(90);
        Assert.Equal(Keys.Length, group.DeadLetters.Count());
        Assert.True(group.IsFinished);
    }

    [Fact]
    public void A_message_gets_ten_attempts_even_if_its_group_was_stopped_for_a_day()
    {
        var group = new VirtualGroup { Handler = _ => Fails };
        group.Publish([null]);
        var node = group.Start();
        group.Run(5.5);
        node.Leave();
        group.Run(24 * 3600);

        group.Start(node.View.State);
        group.Run(600);

        Assert.Equal(10, Assert.Single(group.DeadLetters).Attempt);
    }

    [Fact]
    public void A_message_that_has_failed_for_long_and_then_ends_its_process_gets_a_dozen_lives()
    {
        var group = new VirtualGroup { Handler = m => m.Key == Keys[2] ? Succeeds : Fails };
        group.Publish([Keys[0], Keys[0], Keys[1]]);
        var node = group.Start();
        group.Run(1200);

        var lives = 0;
        group.Handler = message => message.Key == Keys[1] ? (0.001, null) : Fails;
        for (; !group.DeadLetters.Any() && lives < 20; lives++)
        {
            node = node.IsUp ? node : group.Start(node.View.State);
            group.Run(120, () => !node.IsUp);
        }

        Assert.Equal(13, lives);
        Assert.Equal(Keys[1], Assert.Single(group.DeadLetters).Key);
    }

    [Fact]
    public void A_suspect_is_blamed_for_a_late_crash_although_other_keys_have_gone_on()
    {
        var group = new VirtualGroup();
        group.Handler = message => message.Key == Keys[0] ? (92.5, null) : Succeeds;
        group.Publish([Keys[0]]);
        var node = group.Start();
        for (var lives = 0; lives < 16 && !group.DeadLetters.Any(); lives++)
        {
            for (var second = 0; node.IsUp && second < 200; second += 5)
            {
                group.Publish([Keys[1]]);
                group.Run(5);
            }

            node = group.Start(node.View.State);
        }

        Assert.Equal(Keys[0], Assert.Single(group.DeadLetters).Key);
    }

    [Fact]
    public void A_retry_that_ends_its_process_is_found_although_its_turn_comes_after_the_probation()
    {
        var group = new VirtualGroup { Handler = m => m.Key == Keys[1] ? Succeeds : Fails };
        group.Publish([.. new string?[500], Keys[0]]);
        var node = group.Start();
        group.Run(20);

        group.Handler = m => m.Key == Keys[1] ? (0.02, DeliveryOutcome.Handled)
            : m.Key == Keys[0] ? (0.001, null)
            : Fails;
        for (var lives = 0; lives < 14 && !group.DeadLetters.Any(); lives++)
        {
            group.Run(120, () => !node.IsUp || group.DeadLetters.Any());
            group.Run(60);
            group.Publish(Enumerable.Repeat(Keys[1], 50));
            node = node.IsUp ? node : group.Start(node.View.State);
        }

        Assert.Equal(Keys[0], Assert.Single(group.DeadLetters).Key);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Retries_without_a_delay_are_limited_and_leave_no_debt(bool runsOnOneNode)
    {
        var group = new VirtualGroup(new() { RetryDelay = default, RunOnOneNode = runsOnOneNode });
        group.Handler = _ => Fails;
        group.Publish(new string?[11_000]);
        group.Start();
        group.Run(10);
        var before = group.Attempts;

        group.Run(90);
        Assert.InRange(group.Attempts - before, 1, 91 * (50 + Buckets.Count));
        group.Handler = _ => Succeeds;
        group.Run(15, () => group.IsFinished);
        Assert.True(group.IsFinished);
    }

    [Fact]
    public void Other_keys_pass_a_slow_message_while_dead_letters_are_sent_back_twice()
    {
        var group = new VirtualGroup();
        group.Handler = m => m.Key == Keys[0] ? (600, DeliveryOutcome.Handled) : Succeeds;
        group.Publish([Keys[1], Keys[0], Keys[1]]);
        var node = group.Start();
        group.Run(10);
        var log = node.View.State.Progress.Logs.Single().Log;
        foreach (var message in new[] { group.Messages[0], group.Messages[2] })
        {
            var range = MessageRange.Of(log, message.Slot, 3);
            node.Tell(new GroupCall.Reopen(
                VirtualGroup.Id, default, MessageFrontier.Of(range), MessageFrontier.Empty));
        }

        group.Publish([Keys[2]]);
        group.Run(2);
        Assert.NotNull(group.Messages[3].FinishedAt);
        group.Run(600);
        Assert.Equal(6, group.Attempts);
    }

    [Fact]
    public void A_log_with_many_holes_is_split_into_full_parts()
    {
        var holes = MessageFrontier.Of(Enumerable.Range(1, 5000)
            .Select(n => MessageRange.Of(new(n == 1 ? 1UL : 2, 0), new SeqRange(2 * n, 2 * n))));

        var parts = FrontierFormat.Split(holes, 4096).ToList();

        Assert.Equal(holes, parts.Aggregate((all, part) => all.Union(part)));
        Assert.All(parts[..^1], p => Assert.InRange(FrontierFormat.Encode(p).Length, 3700, 4096));
    }

    [Fact]
    public void A_postponed_message_uses_no_attempt()
    {
        var group = new VirtualGroup(new() { MaxAttempts = 1 });
        group.Handler = m => m.Key == Keys[0] ? (0.001, DeliveryOutcome.Postponed) : Succeeds;
        group.Publish([Keys[0], Keys[1]]);
        group.Start();
        group.Run(60);

        Assert.InRange(group.Attempts, 6, 9);
        Assert.Equal((1, null), (group.Messages[0].Attempt, group.Messages[0].FinishedAt));
        Assert.NotNull(group.Messages[1].FinishedAt);
    }

    [Fact]
    public void Any_member_can_have_a_failing_message_retried_now_or_given_up()
    {
        var hour = TimeSpan.FromHours(1);
        var group = new VirtualGroup(new() { RetryDelay = hour, MaxRetryDelay = hour });
        group.Handler = message => message.Before is null ? Fails : Succeeds;
        group.Publish([Keys[0], Keys[0]]);
        VirtualGroup.Node[] nodes = [group.Start(), group.Start()];
        group.Run(10);

        foreach (var (index, node) in nodes.Index())
        {
            Command(node, givesUp: false);
            Assert.Equal(2 + index, group.Messages[0].Attempt);
        }

        Command(nodes[0], givesUp: true);
        Assert.Equal(4, group.Attempts);
        Assert.Contains("given up on the message. The last failure", group.Messages[0].DeadLetter);
        Assert.True(group.IsFinished);
        Assert.All(nodes, node => Assert.Empty(node.View.State.Commands.All));

        void Command(VirtualGroup.Node node, bool givesUp)
        {
            var failed = Assert.Single(node.View.State.Records.All[0].Attempts);
            var time = (long)group.Time.Now.TotalMilliseconds;
            FailureCommand command = new(0, failed.Log, failed.Slot, failed.Since, givesUp, time);
            node.Tell(new GroupCall.Command(VirtualGroup.Id, default, command));
            group.Run(5);
        }
    }

    [Fact]
    public void Waiting_messages_stay_within_the_budget_and_are_read_again_when_they_are_due()
    {
        const int BytesMax = 2 * 1024 * 1024;
        var group = new VirtualGroup { Budget = new(BytesMax) };
        var most = 0L;
        group.Handler = message =>
        {
            most = Math.Max(most, group.Budget.Bytes);
            return message.Slot.Index == 0 && group.Time.Now.TotalSeconds < 100 ? Fails : Succeeds;
        };
        group.Publish(new string?[4000], perEntry: 20, bytes: 5000);
        group.Start();

        group.Run(10);
        Assert.Equal(3800, group.Messages.Count(message => message.FinishedAt is not null));
        group.Run(200, () => group.IsFinished);
        group.Run(1);

        Assert.True(group.IsFinished);
        Assert.InRange(most, 1, BytesMax);
        Assert.Equal(0, group.Budget.Bytes);
    }

    [Fact]
    public void The_next_worker_does_not_read_the_finished_work_after_a_waiting_message()
    {
        var group = new VirtualGroup { Handler = m => m.Key is null ? Succeeds : Fails };
        group.Publish([Keys[0], .. new string?[10_000], Keys[0]], bytes: 2500);
        var node = group.Start();
        group.Run(10);
        node.Leave();
        group.Run(1);
        var pages = group.PagesRead;

        group.Publish([null]);
        group.Start(node.View.State);
        group.Run(10);

        Assert.InRange(pages, 100, 110);
        Assert.InRange(group.PagesRead - pages, 1, 9);
        Assert.NotNull(group.Messages[^1].FinishedAt);
    }

    [Fact]
    public void A_record_that_release_0_6_0_has_passed_on_loses_against_the_whole_one()
    {
        var group = new VirtualGroup { Handler = _ => Fails };
        group.Publish(Keys);
        var node = group.Start();
        group.Run(10);
        var whole = node.View.State;
        var stored = Proto.GroupState.Parser.ParseFrom(GroupStatusFormat.EncodeStored(whole)[8..]);

        var records = BucketRecordsFormat.Decode(stored.Records, ByteString.Empty);
        var abridged = whole with { Records = records };

        Assert.Equal(Keys.Length, whole.Records.All[0].Attempts.Length);
        Assert.Equal(16, abridged.Records.All[0].Attempts.Length);
        Assert.Equal(whole, abridged.Merge(whole));
        Assert.Equal(whole, whole.Merge(abridged));
    }

    [Fact]
    public void The_next_worker_counts_only_outputs_that_differ_from_the_last_attempts()
    {
        var failed = FailedOutputs.None.With([1, 2]).With([1]).With([3]);

        var inherited = new FailedOutputs([], failed.Attempts, failed.Digest);

        Assert.Equal((2, 3), (inherited.With([3]).Attempts, inherited.With([4]).Attempts));
    }
}
