using System.Globalization;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Sorts keys by the text of one of their levels, and then by the whole key.</summary>
/// <param name="depth">The level, counted from 0, or <see cref="LevelCount"/>.</param>
internal sealed class LevelIndex(int depth)
{
    /// <summary>The depth of the index whose text is the number of a key's levels.</summary>
    public const int LevelCount = -1;

    private static readonly Comparer<Item> Order = Comparer<Item>.Create((one, other) =>
        one.Text.Span.SequenceCompareTo(other.Text.Span) is not 0 and var order
            ? order
            : string.CompareOrdinal(one.Key, other.Key));

    private readonly SortedSet<Item> _items = new(Order);

    public static string TextOf(int levelCount) =>
        levelCount.ToString(CultureInfo.InvariantCulture);

    public void Add(string key)
    {
        if (ItemOf(key) is { } item)
        {
            _items.Add(item);
        }
    }

    public void Remove(string key)
    {
        if (ItemOf(key) is { } item)
        {
            _items.Remove(item);
        }
    }

    /// <summary>Returns the first key with a text that is not before another key, or null.
    /// </summary>
    public string? Seek(string text, string from)
    {
        var lowest = new Item(text.AsMemory(), from);
        if (_items.Count == 0 || Order.Compare(lowest, _items.Max) > 0)
        {
            return null;
        }

        var found = _items.GetViewBetween(lowest, _items.Max).Min;
        return found.Text.Span.SequenceEqual(text) ? found.Key : null;
    }

    private Item? ItemOf(string key)
    {
        if (depth == LevelCount)
        {
            return new(TextOf(key.AsSpan().Count('/') + 1).AsMemory(), key);
        }

        var level = 0;
        foreach (var range in key.AsSpan().Split('/'))
        {
            if (level++ == depth)
            {
                return new(key.AsMemory(range), key);
            }
        }

        return null;
    }

    private readonly record struct Item(ReadOnlyMemory<char> Text, string Key);
}
