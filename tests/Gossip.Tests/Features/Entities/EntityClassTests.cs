using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Tests.Entities;

/// <summary>Is a class refused whose state could differ between nodes, with the reason?</summary>
[Row("B15")]
public sealed class EntityClassTests
{
    [Theory]
    [InlineData(typeof(Settable), "Settable.Name can be set")]
    [InlineData(typeof(Listed), "Listed.Items has the type List")]
    [InlineData(typeof(Hashed), "Hashed.Items has the type ImmutableHashSet")]
    [InlineData(typeof(Deep), "Deep.Inner.Names has the type String[]")]
    [InlineData(typeof(Hidden), "Hidden._count is private")]
    [InlineData(typeof(Derived), "Derived._hidden is private")]
    [InlineData(typeof(Open), "Open has the type Open, whose derived types")]
    public void A_type_that_may_change_or_has_no_order_is_named(Type type, string expected) =>
        Assert.StartsWith(expected, ImmutableTypes.Refuse(type), StringComparison.Ordinal);

    [Fact]
    public void A_sorted_collection_of_strings_needs_the_order_that_all_nodes_have()
    {
        var refused = Assert.Throws<GossipException>(
            new Sorted(StringComparer.OrdinalIgnoreCase).Check);
        Assert.Equal("entity-class", refused.Code);
        new Sorted(StringComparer.Ordinal).Check();
    }

    [Fact]
    public void Equal_states_have_equal_bytes_and_are_read_again()
    {
        var id = new EventId(UInt128.MaxValue, 1L << 53, 7, 3);
        Assert.Equal(id, EventId.Parse($"{id}"));
        var set = new ObservedRemoveSet<string>(ObservedRemoveSet.Empty<string>().Adds
            .Add("b", [id]).Add("a", [id]));
        var bytes = EntityJson.Write(set);
        var read = EntityJson.Read<ObservedRemoveSet<string>>(bytes)!;
        Assert.Equal(["a", "b"], read.Elements);
        Assert.Equal(bytes, EntityJson.Write(read));
    }

    [Fact]
    public void An_event_without_a_field_is_not_read_and_a_state_that_json_refuses_not_written()
    {
        var rules = new EntityRules<
            KeyValueCommand, KeyValueEvent, MultiValueRegister<string>>(new KeyValue());
        Assert.True(rules.TryRead("[[\"written\",{\"Value\":\"a\"}]]"u8.ToArray(), out _));
        Assert.Throws<JsonException>(
            () => rules.TryRead("[[\"written\",{}]]"u8.ToArray(), out _));
        Assert.Null(EntityJson.TryWrite(new KeyValueEvent.Written(null!)));
    }

    private sealed record Settable
    {
        public string Name { get; set; } = "";
    }

    private sealed record Listed(List<string> Items);

    private sealed record Hashed(ImmutableHashSet<string> Items);

    private sealed record Nested(string[] Names);

    private sealed record Deep(Nested Inner);

    private abstract record Open(int Number);

    private abstract class Parent
    {
        private readonly int _hidden = 1;

        public override string ToString() => $"{_hidden}";
    }

    private sealed class Derived : Parent;

    private sealed class Hidden
    {
        private readonly int _count = 1;

        public override string ToString() => $"{_count}";
    }

    private sealed class Sorted(IComparer<string> order)
        : ReplicatedEntity<string, KeyValueEvent, ImmutableSortedSet<string>>
    {
        protected internal override ImmutableSortedSet<string> Empty =>
            ImmutableSortedSet.Create(order);

        protected internal override Decision Decide(
            ImmutableSortedSet<string> state, string command) => Reply(state);

        protected internal override ImmutableSortedSet<string> Apply(
            ImmutableSortedSet<string> state, KeyValueEvent change, EventContext context) => state;
    }
}
