using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>An operator skips entries whose copies are all destroyed.</summary>
[Row("E3")]
public sealed class SkipTests
{
    private static readonly SimulatedKeys Ann = new(2);
    private static readonly SimulatedKeys Ben = new(3);

    private readonly ReplicaRig _rig = new();
    private readonly Entry _first = ReplicaRig.Write(Ann, 1, null, "first");
    private readonly Entry _destroyed;

    public SkipTests() => _destroyed = ReplicaRig.Write(Ann, 2, _first, "destroyed");

    [Fact]
    public void A_log_continues_after_a_skipped_gap_and_the_entry_may_still_come_late()
    {
        var third = ReplicaRig.Write(Ann, 3, _destroyed, "third");
        _rig.Announce(_first, third);

        Skip(_destroyed.Dot);
        Assert.Equal([_first.Dot, third.Dot], _rig.Delivered);
        Skip(_destroyed.Dot);
        Assert.Empty(_rig.Declined);

        _rig.Restart();
        _rig.Announce(_destroyed);
        Assert.Equal([_destroyed.Dot], _rig.Late);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Entries_that_depend_on_the_last_entry_of_a_log_are_delivered(bool isLogKnown)
    {
        var reply = Reply(1, null);
        _rig.Announce(isLogKnown ? [_first, reply] : [reply]);
        var root = _rig.Root;
        Assert.DoesNotContain(reply.Dot, _rig.Delivered);

        Skip(_destroyed.Dot);
        _rig.Restart();
        var next = Reply(2, reply);

        Assert.Equal(root, _rig.Root);
        Assert.True(Assert.Single(_rig.Seen!.Lost).Slots.Contains(2));
        _rig.Announce(next);
        Assert.Equal([reply.Dot, next.Dot], _rig.Delivered.TakeLast(2));
        _rig.Announce(_first, _destroyed);
        Assert.Equal(isLogKnown ? [_destroyed.Dot] : [_first.Dot, _destroyed.Dot], _rig.Late);
    }

    [Fact]
    public void An_entry_that_is_held_or_that_nothing_waits_for_is_not_skipped()
    {
        _rig.Announce(_first, Reply(1, null));

        Skip(_first.Dot);
        Skip(_first.Dot with { Seq = 3 });

        Assert.Equal(["skip-refused", "skip-refused"], _rig.Declined);
        Assert.Equal([_first.Dot], _rig.Delivered);
    }

    private Entry Reply(long seq, Entry? prev) => ReplicaRig.Write(
        Ben, seq, prev, "reply",
        new CausalDependency(_destroyed.Dot.Log, 2, _destroyed.Id.Hash.Prefix));

    private void Skip(Dot dot) => _rig.Tell(new Signal.Skip(_first.Header.Topic, new(99), dot));
}
