using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Entities;

/// <summary>
/// A <see cref="LastWriterWinsRegister{T}"/> under each key. A removal is a write like any other,
/// and leaves nothing behind.
/// </summary>
public sealed record LastWriterWinsMap<TKey, TValue>(
    [property: JsonPropertyName("entries")]
    ImmutableSortedDictionary<TKey, LastWriterWinsRegister<TValue>> Entries)
    where TKey : notnull
{
    /// <summary>Writes a value, in the name of the event that is applied.</summary>
    public LastWriterWinsMap<TKey, TValue> Set(TKey key, TValue value, EventContext context) =>
        new(Entries.SetItem(key, new(value, context.RecordedAuthor, context.Time)));

    public LastWriterWinsMap<TKey, TValue> Remove(TKey key) => new(Entries.Remove(key));
}

/// <summary>Creates maps.</summary>
public static class LastWriterWinsMap
{
    /// <summary>An empty map; strings are sorted by ordinal, as on every node.</summary>
    public static LastWriterWinsMap<TKey, TValue> Empty<TKey, TValue>()
        where TKey : notnull => new(ImmutableSortedDictionary
            .Create<TKey, LastWriterWinsRegister<TValue>>(EntityJson.ComparerOf<TKey>()));
}
