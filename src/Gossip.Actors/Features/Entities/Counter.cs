using System.Text.Json.Serialization;

namespace Gossip.Actors.Entities;

/// <summary>
/// A sum for the state of an entity. It cannot overflow: 2^64 events would be needed. It has no
/// reset, because two nodes that reset at once would subtract twice: begin a new counter.
/// </summary>
public readonly record struct Counter([property: JsonPropertyName("sum")] Int128 Sum)
{
    public Counter Add(long number) => new(Sum + number);

    public override string ToString() => $"{Sum}";
}
