using System.Collections.Immutable;
using Gossip.Actors.Entities;
using Gossip.Actors.Entities.Runtime;
using Gossip.Actors.Protocol;
using Counter = Gossip.Actors.Entities.Counter;
using Model = Gossip.Actors.Entities.Testing.ModelNode<
    long, Gossip.Actors.Entities.KeyCounter.Added, Gossip.Actors.Entities.Counter>;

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

    private static (long, long) Exchange(Model one, Model other)
    {
        one.Receive(other.Delivered);
        other.Receive(one.Delivered);
        return (SumOf(one), SumOf(other));

        static long SumOf(Model node) => (long)node.Entities.FoldOf("c").State.Sum;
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
