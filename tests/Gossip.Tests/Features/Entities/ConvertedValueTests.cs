using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Entities.Testing;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Gossip.Tests.Entities;

/// <summary>An entity can store a value of a library through the converter that its error names.
/// </summary>
[Row("G54")]
public sealed class ConvertedValueTests
{
    [Fact]
    public void An_instant_is_refused_until_its_property_has_a_converter()
    {
        var refusal = Assert.Throws<GossipException>(
            () => EntityLaws.Check(_ => new Careless(), random => random.Next(), histories: 1));

        Assert.Contains("[JsonConverter]", refusal.Message);
        EntityLaws.Check(_ => new Visits(), random => random.Next(), histories: 3);
    }

    [EventName("visited")]
    internal sealed record Visited([property: NodaTimeDefaultJsonConverter] Instant At);

    [EventName("seen")]
    internal sealed record Seen(Instant At);

    private sealed class Visits : ReplicatedEntity<int, Visited, Visited>
    {
        protected internal override Visited Empty { get; } = new(default(Instant));

        protected internal override Decision Decide(Visited state, int command) =>
            Store(new Visited(Instant.FromUnixTimeSeconds(command)));

        protected internal override Visited Apply(
            Visited state, Visited change, EventContext context) => change;
    }

    private sealed class Careless : ReplicatedEntity<int, Seen, Seen>
    {
        protected internal override Seen Empty { get; } = new(default(Instant));

        protected internal override Decision Decide(Seen state, int command) => Reply(state);

        protected internal override Seen Apply(Seen state, Seen change, EventContext context) =>
            change;
    }
}
