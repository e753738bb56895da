using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Entities;

/// <summary>
/// A set for the state of an entity. Of an add and a remove that did not know each other, the add
/// wins. It keeps nothing of removed elements. Source: OR-set (Shapiro et al., 2011), without
/// tombstones (Bieniusa et al., 2012).
/// </summary>
/// <param name="Adds">For each element the events that added it and were not removed.</param>
public sealed record ObservedRemoveSet<T>(
    [property: JsonPropertyName("adds")]
    ImmutableSortedDictionary<T, ImmutableArray<EventId>> Adds)
    where T : notnull
{
    /// <summary>The elements, sorted.</summary>
    [JsonIgnore]
    public IEnumerable<T> Elements => Adds.Keys;

    public bool Contains(T element) => Adds.ContainsKey(element);

    /// <summary>Adds an element, in the name of the event that is applied.</summary>
    public ObservedRemoveSet<T> Add(T element, EventContext context) => new(Adds.SetItem(
        element, [.. Unseen(Adds.GetValueOrDefault(element, []), context), context.Id]));

    /// <summary>Removes an element as far as the writer of the event knew it.</summary>
    public ObservedRemoveSet<T> Remove(T element, EventContext context) =>
        Adds.TryGetValue(element, out var adds)
            ? new(Unseen(adds, context) is { IsEmpty: false } left
                ? Adds.SetItem(element, left)
                : Adds.Remove(element))
            : this;

    /// <summary>Removes all that the writer of the event knew.</summary>
    public ObservedRemoveSet<T> Clear(EventContext context) =>
        Adds.Keys.Aggregate(this, (set, element) => set.Remove(element, context));

    private static ImmutableArray<EventId> Unseen(
        ImmutableArray<EventId> adds, EventContext context) =>
        [.. adds.Where(add => !context.Saw(add))];
}

/// <summary>Creates sets.</summary>
public static class ObservedRemoveSet
{
    /// <summary>An empty set; strings are sorted by ordinal, as on every node.</summary>
    public static ObservedRemoveSet<T> Empty<T>()
        where T : notnull => new(
        ImmutableSortedDictionary.Create<T, ImmutableArray<EventId>>(EntityJson.ComparerOf<T>()));
}
