namespace Gossip.Mqtt.Access;

/// <summary>
/// A queue whose groups take turns, as do the groups within each group. Each item has the same
/// number of groups, beginning with the outermost.
/// </summary>
internal sealed class FairQueue<T>
    where T : class
{
    private readonly OrderedDictionary<object, FairQueue<T>> _groups = [];
    private readonly LinkedList<T> _items = [];

    public int Count { get; private set; }

    public void Add(T item, ReadOnlySpan<object> groups)
    {
        Count++;
        if (groups.IsEmpty)
        {
            _items.AddLast(item);
            return;
        }

        _groups.TryAdd(groups[0], new());
        _groups[groups[0]].Add(item, groups[1..]);
    }

    /// <summary>The queue must not be empty.</summary>
    public T Dequeue()
    {
        Count--;
        if (_items.First is { } first)
        {
            _items.Remove(first);
            return first.Value;
        }

        var (key, group) = _groups.GetAt(0);
        _groups.RemoveAt(0);
        if (group.Count > 1)
        {
            _groups.Add(key, group);
        }

        return group.Dequeue();
    }

    /// <summary>
    /// Removes the newest item of a group that would still be as long as that of a further item.
    /// It returns null if there is no such group.
    /// </summary>
    public T? RemoveInFavorOf(ReadOnlySpan<object> groups)
    {
        if (groups.IsEmpty)
        {
            return null;
        }

        _groups.TryGetValue(groups[0], out var own);
        if (_groups.Values.Max(group => group.Count) > (own?.Count ?? 0) + 1)
        {
            return RemoveFromLongestGroup();
        }

        var removed = own?.RemoveInFavorOf(groups[1..]);
        Count -= removed is null ? 0 : 1;
        return removed;
    }

    private T RemoveFromLongestGroup()
    {
        Count--;
        if (_items.Last is { } last)
        {
            _items.Remove(last);
            return last.Value;
        }

        var (key, group) = _groups.Reverse().MaxBy(pair => pair.Value.Count);
        if (group.Count == 1)
        {
            _groups.Remove(key);
        }

        return group.RemoveFromLongestGroup();
    }
}
