using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Memory;

/// <summary>A consumer group of a memory topic on two nodes, in virtual time.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryGroupStateTests
{
    private static readonly GroupId Group = new(TopicId.OfPublic(new("memory:news")), "g");
    private static readonly SimulatedKeys[] Keys = [new(1), new(2)];

    private readonly VirtualTime _time = new();
    private readonly GroupView[] _views = new GroupView[2];
    private readonly GroupCoordinator[] _machines =
        [.. Keys.Select(keys => new GroupCoordinator(new(keys.Self, 0, "", ""), keys, () => 7))];

    private readonly List<GroupEffect> _effects = [];
    private int _statusBytesMax;

    public MemoryGroupStateTests()
    {
        Show(0);
        Show(1);
    }

    [Fact]
    public void The_state_and_its_statuses_stay_small_while_logs_come_and_go()
    {
        Connect();
        Join(0);
        Join(1);
        var early = 0;
        for (var minute = 1; minute <= 100; minute++)
        {
            // The nodes forget a log at different times. The group loses every other log.
            Show(0, [.. Recent(minute, count: 10)]);
            Show(1, [.. Recent(minute, count: 13)]);
            Finish(0, log: minute, last: minute % 2 * 5);
            Run(seconds: 60);
            early = minute == 30 ? _statusBytesMax : early;
        }

        Assert.InRange(_statusBytesMax, 1, early + 64);
        Assert.All(_views, view =>
        {
            Assert.InRange(GroupSets.Of(view.State).LogCount, 5, 20);
            Assert.Equal(250, view.State.LostEntries);
        });

        static IEnumerable<(int, long, long)> Recent(int minute, int count) =>
            Enumerable.Range(1, minute).TakeLast(count).Select(log => (log, 5L, 0L));
    }

    [Fact]
    public void Progress_that_arrives_before_its_log_is_kept()
    {
        Show(1, (1, 0, 0));
        Finish(1, log: 1, last: 5);
        Run(seconds: 100);
        Connect();
        Join(0);
        Run(seconds: 55);

        Show(0, (1, 0, 0));
        Run(seconds: 300);

        Assert.Equal(5, _views[0].State.Progress.CountEntries());
    }

    [Fact]
    public void A_loss_is_reported_and_leaves_no_problem_although_a_member_never_knew_the_log()
    {
        Connect();
        Join(0);
        Join(1);
        Show(0, (1, 7, 0));
        Run(seconds: 60);

        Assert.Equal(7, Assert.Single(_effects.OfType<GroupEffect.ReportLoss>()).Entries);
        Assert.Equal(GroupProblems.None, _views[0].Problems);
        Assert.DoesNotContain(_views[0].Stalls, s => s.Cause == StallCause.MessagesMissing);
        Assert.All(_views[0].Workers, worker => Assert.NotEqual(0UL, worker.Granted));
    }

    [Fact]
    public void Constant_losses_leave_few_holes_in_the_progress_of_a_log()
    {
        Join(0);
        for (var seq = 2; seq <= 400; seq += 2)
        {
            Finish(0, log: 1, last: seq, first: seq);
            Show(0, (1, seq, 0));
            Run(seconds: 15);
        }

        Run(seconds: 30);
        Assert.Equal(200, _views[0].State.LostEntries);
        Assert.InRange(GroupSets.Of(_views[0].State).StepCount, 1, 50);
    }

    [Fact]
    public void A_member_counts_what_expires_while_no_worker_runs()
    {
        Finish(1, log: 1, last: 2);
        Show(1, (1, 9, 0));
        Show(1);
        Connect();

        Join(0);

        Assert.Equal(7, _views[0].State.LostEntries);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(100, 1)]
    public void The_beginning_of_a_log_is_no_loss_of_a_new_worker_and_later_counts_as_one(
        int seconds, long lost)
    {
        Join(0);
        Run(seconds);

        Show(0, (1, 5000, 5000));
        Run(seconds: 60);

        Assert.Equal(lost, _views[0].State.LostEntries);
    }

    [Fact]
    public void A_worker_gives_out_nothing_until_a_member_that_connects_has_told_its_progress()
    {
        var author = new ReplicaRig(new TopicRef("memory:news"), new(1));
        author.Restart();
        author.Publish("finished before the restart");
        var entry = author.Written[^1];
        var log = LogKey.Of(entry.Dot.Log);
        Join(0);
        var request = _effects.OfType<GroupEffect.Locate>().Single().Request;
        Tell(0, new GroupSignal.Located(Group, request, 0));

        // The member's messages overtake its status.
        Subscribe(0);
        Tell(0, new GroupSignal.Grown(Group, 1));
        request = _effects.OfType<GroupEffect.Read>().Single().Request;
        Tell(0, new GroupSignal.PageRead(Group, request, new(0, 1, [new(1, log, entry)])));
        Tell(0, new GroupCall.Fetch(Group, default, 1, TimeSpan.FromMinutes(1)));
        Assert.Empty(_effects.OfType<GroupEffect.Fetched>());

        Subscribe(1);
        Run(seconds: 2);
        Assert.Single(Assert.Single(_effects.OfType<GroupEffect.Fetched>()).Deliveries);
    }

    private static LogId LogOf(int number) => new(Keys[0].Self, (ulong)number, InvitationId.None);

    private void Connect()
    {
        Subscribe(0);
        Subscribe(1);
    }

    private void Subscribe(int node) => Tell(
        node,
        new Signal.Subscribed(new(1), Keys[1 - node].Self, Group.Topic, true)
        {
            TakesPartInGroups = true,
        });

    private void Join(int node)
    {
        var settings = new ConsumerGroupOptions().ToSettings(Keys[node].Self);
        Tell(node, new GroupCall.Join(Group, default, settings));
        Run(seconds: 20);
    }

    private void Finish(int node, int log, long last, long first = 1) => Tell(
        node,
        new GroupSignal.Restored(Group, new()
        {
            Exists = true,
            Progress = MessageFrontier.Of(
                new MessageRange(LogKey.Of(LogOf(log)), new(first, 0), new(last + 1, 0))),
        }));

    /// <summary>Tells a node its logs, their expired slots, and those that it never had.</summary>
    private void Show(int node, params (int Log, long Expired, long Beginning)[] logs) => Tell(
        node,
        new Signal.SlotsMissing(
            Group.Topic,
            logs.ToImmutableDictionary(l => LogOf(l.Log), l => IntervalSet.UpTo(l.Expired)))
        {
            Remembered = new(
                logs.ToImmutableDictionary(l => LogOf(l.Log), l => l.Beginning),
                TimeSpan.FromMinutes(1)),
        });

    private void Run(int seconds)
    {
        var hasPassed = false;
        _time.In(TimeSpan.FromSeconds(seconds), () => hasPassed = true);
        _time.RunUntil(_time.Now + TimeSpan.FromSeconds(seconds + 1), () => hasPassed);
    }

    private void Tell(int node, Signal signal)
    {
        var outbox = new Outbox();
        _machines[node].Handle(signal, new(_time.Now, 1_000_000), outbox);
        foreach (var effect in outbox.Drain())
        {
            switch (effect)
            {
                case Effect.Tell(Signal.Send(var link, GossipMessage.GroupReport report)):
                    _statusBytesMax = Math.Max(_statusBytesMax, report.Status.Length);
                    var received = new Signal.Received(link, Keys[node].Self, report, 0);
                    _time.In(TimeSpan.FromMilliseconds(1), () => Tell(1 - node, received));
                    break;
                case Effect.After(var delay, var timer):
                    _time.In(delay, () => Tell(node, timer));
                    break;
                case GroupEffect.Changed(var view):
                    _views[node] = view;
                    break;
                case GroupEffect.Flush(_, var version):
                    _time.In(default, () => Tell(node, new GroupSignal.Flushed(Group, version)));
                    break;
                case GroupEffect other:
                    _effects.Add(other);
                    break;
            }
        }
    }
}
