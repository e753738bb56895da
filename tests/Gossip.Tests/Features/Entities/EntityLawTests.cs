using System.Globalization;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Entities.Testing;
using Gossip.Actors.Features.Entities.Testing;
using Gossip.Samples;
using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.Entities;

/// <summary>One suite for every data type and sample. GOSSIP_CASES=10000 tries so many.</summary>
[Row("B15")]
[Row("B16")]
[Slow]
public sealed class EntityLawTests
{
    private static readonly int Cases = int.Parse(
        Environment.GetEnvironmentVariable("GOSSIP_CASES") ?? "40", CultureInfo.InvariantCulture);

    [PropertyFact]
    public void All_data_types_keep_the_laws() =>
        EntityLaws.Check(_ => new Notebook(), Notebook.Draw, Cases);

    [PropertyFact]
    public void Keys_and_the_samples_keep_the_laws()
    {
        var nodes = EntityLaws.Nodes;
        EntityLaws.Check(
            _ => new KeyValue(),
            Any<KeyValueCommand>(new KeyValueCommand.Put("a"), new KeyValueCommand.Delete()),
            Cases);
        EntityLaws.Check(_ => new KeyCounter(), Any(long.MaxValue, -1L), Cases);
        EntityLaws.Check(
            _ => new KeySet(), Any<KeySet.Change>(new(["a"], ["b"]), new(["b"], ["a"])), Cases);
        EntityLaws.Check(_ => new Cart(), Any<CartCommand>(new Add("tea", 1), new Clear()), Cases);
        EntityLaws.Check(
            _ => new BlogPost(),
            Any<PostCommand>(new Rename("a"), new Write("b"), new Write("c"), new GoLive()), Cases);
        EntityLaws.Check(
            self => new Auction(self, [.. nodes]),
            Any<AuctionCommand>(
                new Open(nodes[0], nodes), new Bid("Ann", 1), new Bid("Ben", 1), new Close(),
                new Award()),
            Cases);
    }

    [Fact]
    public void An_Apply_that_is_no_pure_function_is_found() => Assert.Matches(
        "seed 0, the state differs",
        Assert.Throws<GossipException>(() => EntityLaws.Check(_ => new Impure(), Notebook.Draw))
            .Message);

    [Fact]
    public void A_state_that_loses_a_field_in_JSON_is_found() =>
        Assert.Throws<GossipException>(() => EntityLaws.Check(_ => new Forgetful(), Notebook.Draw));

    [Theory]
    [InlineData(7, 5, "a")]
    [InlineData(5, 7, "b")]
    [InlineData(5, 5, "b")]
    public void The_last_writer_is_the_later_one_then_the_greater_author(
        long time, long otherTime, string last)
    {
        using ModelNode<Note, Note, Notes> ann = new(0, _ => new Notebook()),
            ben = new(1, _ => new Notebook());
        ann.Publish(ann.Entities.Decide(new("17", new Note("a")))!, time);
        ben.Publish(ben.Entities.Decide(new("17", new Note("b")))!, otherTime);
        ann.Receive(ben.Delivered);
        Assert.Equal(last, ann.Entities.FoldOf("17").State.Last.Value);
    }

    private static Func<Random, T> Any<T>(params T[] commands) =>
        random => commands[random.Next(commands.Length)];

    internal sealed class Impure : Notebook
    {
        private static long _calls;

        protected internal override Notes Apply(Notes state, Note change, EventContext context) =>
            state with { Sum = new(Interlocked.Increment(ref _calls)) };
    }

    private sealed record Pair(int Shown)
    {
        [JsonIgnore]
        public int Hidden { get; init; }
    }

    private sealed class Forgetful : ReplicatedEntity<Note, Note, Pair>
    {
        protected internal override Pair Empty => new(0);

        protected internal override Decision Decide(Pair state, Note command) => Store(command);

        protected internal override Pair Apply(Pair state, Note change, EventContext context) =>
            new(state.Hidden) { Hidden = state.Hidden + 1 };
    }
}
