using System.Collections.Immutable;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.Entities.Testing;
using Gossip.Actors.Protocol;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Counter = Gossip.Actors.Entities.Counter;
using Model = Gossip.Actors.Features.Entities.Testing.ModelNode<
    long, Gossip.Actors.Entities.KeyCounter.Added, Gossip.Actors.Entities.Counter>;
using Stamping = Gossip.Actors.Features.Entities.Testing.ModelNode<
    string, Gossip.Tests.Entities.CommandIdTests.Stamped, Gossip.Actors.Entities.Counter>;

namespace Gossip.Tests.Entities;

/// <summary>When two commands with one id are the same command.</summary>
[Row("G16")]
[Slow]
public sealed class CommandIdTests
{
    [Theory]
    [InlineData(true, true, 1, 1)]
    [InlineData(false, false, 1, 2)]
    [InlineData(true, false, 1, 2)]
    [InlineData(false, true, 1, 2)]
    [InlineData(true, true, 50, 51)]
    public void A_command_that_two_nodes_took_counts_once_if_both_marked_the_same_events(
        bool isFirstMarked, bool isSecondMarked, long second, long sum)
    {
        using Model ann = new(0, _ => new KeyCounter()), ben = new(1, _ => new KeyCounter());
        ann.Publish(Add(ann, 1, isFirstMarked), time: 1);
        ben.Publish(Add(ben, second, isSecondMarked), time: 2);
        Assert.Equal((sum, sum), Exchange(ann, ben));
    }

    [Theory]
    [Row("G54")]
    [InlineData(false, false, 1)]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 2)]
    public void Events_that_differ_in_times_and_GUIDs_count_once_unless_a_peer_would_disagree(
        bool hasFormerPeer, bool hasCheckpoint, long sum)
    {
        using Stamping ann = new(0, _ => new Stamper()), ben = new(1, _ => new Stamper());
        ann.Entities.Replica.HasFormerPeer = hasFormerPeer;
        ben.Publish(Stamp(ben, "pay"), time: 1);
        ann.Publish(Stamp(ann, "pay"), time: 2);
        if (hasCheckpoint)
        {
            ann.Checkpoint(3);
            ann.Entities.Passivate("c");
        }

        Assert.Equal((sum, sum), Exchange(ann, ben));
    }

    [Theory]
    [Row("G54")]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Times_are_ignored_unless_a_peer_has_the_level_of_release_0_6_0(
        uint level, bool ignoresTimes)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var entities = await node.AttachEntitiesAsync(Cluster.Topic, new Stamper(), default);
        await using var peer =
            await HostilePeer.MeetAsync(node.Address!, with: hello => hello with { Level = level });
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Peers().Any(other => other.IsConnected)),
            () => "the peer is not connected");

        await entities.AskAsync<Counter>(
            new EntityCommand("c", "pay") { CommandId = "x" }, default);

        var stored = Assert.Single(await node.ReadAsync(Cluster.Topic, 0, 1, default)).Payloads[0];
        Assert.Equal(ignoresTimes, CommandMark.Parse(stored.HeaderOf("command-mark")).IgnoresTimes);
    }

    [Fact]
    [Row("G54")]
    public void Neither_of_two_different_commands_with_one_id_and_similar_events_is_lost()
    {
        using Stamping ann = new(0, _ => new Stamper()), ben = new(1, _ => new Stamper());
        ann.Publish(Stamp(ann, "pay"), time: 1);
        ben.Publish(Stamp(ben, "tip"), time: 2);
        Assert.Equal((2, 2), Exchange(ann, ben));
    }

    [Fact]
    public void A_repeat_is_also_skipped_after_a_checkpoint_and_a_snapshot()
    {
        using Model ann = new(0, _ => new KeyCounter()), ben = new(1, _ => new KeyCounter());
        ben.Publish(Add(ben, 1), time: 1);
        ann.Publish(Add(ann, 1), time: 2);
        ann.Checkpoint(3);
        ann.Entities.Passivate("c");
        Assert.Equal((1, 1), Exchange(ann, ben));
    }

    [Fact]
    public void A_writer_that_claims_the_hash_of_another_command_does_not_annul_it()
    {
        using Model ann = new(0, _ => new KeyCounter()), ben = new(1, _ => new KeyCounter());
        var honest = Add(ann, 50);
        ann.Publish(honest, time: 2);
        ben.Publish(honest with { Data = Add(ben, 1).Data }, time: 1);
        Assert.Equal((51, 51), Exchange(ann, ben));
    }

    [Fact]
    public void A_copy_by_a_writer_whom_the_class_ignores_does_not_annul_a_command()
    {
        using Model ann = new(0, _ => new OwnersCounter()), ben = new(1, _ => new OwnersCounter());
        ann.Publish(Add(ann, 5), time: 2);
        ben.Publish(Add(ben, 5), time: 1);
        Assert.Equal((5, 5), Exchange(ann, ben));
    }

    [Fact]
    public void The_hash_of_a_command_covers_its_type_and_content_but_no_order_of_a_set()
    {
        Assert.Equal(HashOf(new Tag(["a", "b"])), HashOf(new Tag(["b", "a"])));
        Assert.Equal(
            HashOf(new Dictionary<string, int> { ["a"] = 1, ["b"] = 2 }),
            HashOf(new Dictionary<string, int> { ["b"] = 2, ["a"] = 1 }));
        object[] different =
        [
            new Tag(["a"]), new Tag(["b"]), new Untag(["a"]), (1, 2), (1, 3),
            ImmutableList.Create(1, 2), ImmutableList.Create(2, 1), new TaskCompletionSource<int>(),
        ];
        Assert.Equal(different.Length, different.Select(HashOf).Except([0UL]).Count());

        var cycle = new HashSet<object>();
        cycle.Add(cycle);
        Assert.Equal((0UL, 0UL), (HashOf(cycle), HashOf(typeof(int))));
    }

    private static ulong HashOf(object command) =>
        CommandContent.HashOf(new("c", command) { CommandId = "x" });

    private static Payload Add(Model node, long number, bool isMarked = true)
    {
        node.Entities.Replica.CountsCommandsOnce = isMarked;
        return node.Entities.Decide(new("c", number) { CommandId = "x" })!;
    }

    private static Payload Stamp(Stamping node, string command)
    {
        node.Entities.Replica.CountsCommandsOnce = true;
        return node.Entities.Decide(new("c", command) { CommandId = "x" })!;
    }

    private static (long, long) Exchange<TCommand, TEvent>(
        ModelNode<TCommand, TEvent, Counter> one, ModelNode<TCommand, TEvent, Counter> other)
        where TCommand : notnull
        where TEvent : notnull
    {
        one.Receive(other.Delivered);
        other.Receive(one.Delivered);
        return (SumOf(one), SumOf(other));

        static long SumOf(ModelNode<TCommand, TEvent, Counter> node) =>
            (long)node.Entities.FoldOf("c").State.Sum;
    }

    [EventName("stamped")]
    internal sealed record Stamped(DateTimeOffset At, long Milliseconds, Guid Id, string Number);

    /// <summary>Each decision gives other values.</summary>
    internal sealed class Stamper : ReplicatedEntity<string, Stamped, Counter>
    {
        private static int _decisions;

        protected internal override Counter Empty => default;

        protected internal override Decision Decide(Counter state, string command)
        {
            var at = DateTimeOffset.UnixEpoch.AddYears(57)
                .AddMilliseconds(Interlocked.Increment(ref _decisions));
            return Store(new Stamped(
                at, at.ToUnixTimeMilliseconds(), Guid.CreateVersion7(),
                $"INV-{Guid.CreateVersion7():N}"));
        }

        protected internal override Counter Apply(
            Counter state, Stamped change, EventContext context) => state.Add(1);
    }

    private sealed record Tag(HashSet<string> Tags);

    private sealed record Untag(HashSet<string> Tags);

    private sealed class OwnersCounter : ReplicatedEntity<long, KeyCounter.Added, Counter>
    {
        protected internal override Counter Empty => default;

        protected internal override Decision Decide(Counter state, long command) =>
            Store(new KeyCounter.Added(command));

        protected internal override Counter Apply(
            Counter state, KeyCounter.Added change, EventContext context) =>
            context.Author.Equals(Model.DidOf(0)) ? state.Add(change.Number) : state;
    }
}
