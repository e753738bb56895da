using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>Finds topics by a key that follows from their names. Thread-safe.</summary>
/// <param name="keyOf">Returns null for a topic that does not belong in the index.</param>
internal sealed class TopicIndex<TKey>(Func<TopicName, TKey?> keyOf)
    where TKey : struct
{
    private static readonly ImmutableSortedDictionary<string, TopicRef> None =
        ImmutableSortedDictionary.Create<string, TopicRef>(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<TKey, ImmutableSortedDictionary<string, TopicRef>>
        _topics = new();

    /// <summary>Returns the topics with a key, in the order of their names.</summary>
    public IEnumerable<TopicRef> this[TKey key] => _topics.GetValueOrDefault(key, None).Values;

    public void Add(TopicRef topic) => Change(topic, all => all.SetItem(topic.Name.Value, topic));

    public void Remove(TopicRef topic) => Change(topic, all => all.Remove(topic.Name.Value));

    private void Change(
        TopicRef topic,
        Func<ImmutableSortedDictionary<string, TopicRef>,
            ImmutableSortedDictionary<string, TopicRef>> change)
    {
        if (keyOf(topic.Name) is { } key)
        {
            _topics.AddOrUpdate(key, _ => change(None), (_, all) => change(all));
        }
    }
}
