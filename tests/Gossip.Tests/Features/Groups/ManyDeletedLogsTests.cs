using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Simulation;

namespace Gossip.Tests.Groups;

/// <summary>
/// Two workers in virtual time, of a group that was created when more logs had deleted beginnings
/// than one status can list.
/// </summary>
[Row("G23")]
[Slow]
public sealed class ManyDeletedLogsTests
{
    private const int OldLogs = 2000;

    private static readonly GroupId Group = new(TopicId.OfPublic(new("news")), "g");
    private static readonly SimulatedKeys[] Keys = [new(1), new(2)];

    private readonly VirtualTime _time = new();
    private readonly GroupView[] _views = new GroupView[2];
    private readonly GroupCoordinator[] _machines =
        [.. Keys.Select(keys => new GroupCoordinator(new(keys.Self, 0, "", ""), keys, () => 7))];

    public ManyDeletedLogsTests()
    {
        for (var node = 0; node < 2; node++)
        {
            Delete(node, newLogs: 0);
            Tell(node, new Signal.Subscribed(new(1), Keys[1 - node].Self, Group.Topic, true)
            {
                TakesPartInGroups = true,
            });
        }

        for (var node = 0; node < 2; node++)
        {
            var settings = new ConsumerGroupOptions().ToSettings(Keys[node].Self);
            Tell(node, new GroupCall.Join(Group, default, settings));
            Run(seconds: 20);
        }
    }

    [Fact]
    public void Earlier_deletions_are_no_loss_and_no_problem() => Assert.All(_views, view =>
    {
        Assert.Equal(0, view.State.LostEntries);
        Assert.Equal(GroupProblems.None, view.Problems);
        Assert.Equal([0UL, 0UL], view.Workers.Select(worker => worker.Declined));
    });

    [Fact]
    public void The_buckets_move_to_the_node_that_holds_their_messages()
    {
        Delete(0, newLogs: 1);
        Run(seconds: 5);

        var holder = _views[0].Workers.Single(worker => worker.Node == Keys[1].Self);
        Assert.Equal(MessageRange.AllBuckets, holder.Granted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2000)]
    public void Every_new_loss_is_counted_once(int logs)
    {
        Delete(0, logs);
        Delete(1, logs);
        Run(seconds: 60);

        Assert.All(_views, view => Assert.Equal(logs, view.State.LostEntries));
    }

    /// <summary>Deletes five entries of each old log, and one of each new log.</summary>
    private void Delete(int node, int newLogs) => Tell(node, new Signal.SlotsMissing(
        Group.Topic,
        Enumerable.Range(1, OldLogs + newLogs).ToImmutableDictionary(
            number => new LogId(Keys[0].Self, (ulong)number, InvitationId.None),
            number => IntervalSet.Of([new SeqRange(1, number <= OldLogs ? 5 : 1)]))));

    private void Run(int seconds) =>
        _time.RunUntil(_time.Now + TimeSpan.FromSeconds(seconds), () => false);

    private void Tell(int node, Signal signal)
    {
        var outbox = new Outbox();
        _machines[node].Handle(signal, new(_time.Now, 1_000_000), outbox);
        foreach (var effect in outbox.Drain())
        {
            switch (effect)
            {
                case Effect.Tell(Signal.Send(var link, var message)):
                    var received = new Signal.Received(link, Keys[node].Self, message, 0);
                    _time.In(TimeSpan.FromMilliseconds(1), () => Tell(1 - node, received));
                    break;
                case Effect.After(var delay, var timer):
                    _time.In(delay, () => Tell(node, timer));
                    break;
                case GroupEffect.Changed(var view):
                    _views[node] = view;
                    break;
            }
        }
    }
}
