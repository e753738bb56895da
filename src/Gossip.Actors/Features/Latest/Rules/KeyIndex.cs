namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>The keys of a topic in their ordinal order, to be found by prefix or pattern.</summary>
/// <remarks>
/// Each part of a pattern can skip to the next key that it accepts, and the parts take turns. A
/// search therefore takes at most as many turns as its most selective part has keys. The index of a
/// level is built when a pattern first needs it.
/// </remarks>
internal sealed class KeyIndex
{
    /// <summary>Deeper levels have no index, which bounds the memory for each key.</summary>
    private const int DepthMax = 8;

    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<int, LevelIndex> _levels = [];

    /// <summary>Returns the first acceptable key that is not before a given one, or null.</summary>
    private delegate string? Seeker(string from);

    public void Add(string key)
    {
        _keys.Add(key);
        foreach (var index in _levels.Values)
        {
            index.Add(key);
        }
    }

    public void Remove(string key)
    {
        _keys.Remove(key);
        foreach (var index in _levels.Values)
        {
            index.Remove(key);
        }
    }

    public IEnumerable<string> List(string prefix, string? after)
    {
        var first = string.CompareOrdinal(after, prefix) > 0 ? after! : prefix;
        return string.CompareOrdinal(first, _keys.Max) > 0 ? [] : _keys
            .GetViewBetween(first, _keys.Max)
            .TakeWhile(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Where(key => key != after);
    }

    public IEnumerable<string> List(KeyPattern pattern, string? after)
    {
        var seekers = SeekersOf(pattern);
        var from = after is null ? "" : Following(after);
        while (SeekAll(seekers, from) is { } key)
        {
            if (pattern.Matches(key))
            {
                yield return key;
            }

            from = Following(key);
        }
    }

    /// <summary>Returns the lowest text that comes after a key.</summary>
    private static string Following(string key) => key + '\0';

    private static string Later(string one, string other) =>
        string.CompareOrdinal(one, other) > 0 ? one : other;

    private static string? SeekAll(List<Seeker> seekers, string from)
    {
        for (int turn = 0, agreeing = 0; agreeing < seekers.Count; turn++)
        {
            if (seekers[turn % seekers.Count](from) is not { } found)
            {
                return null;
            }

            agreeing = found == from ? agreeing + 1 : 1;
            from = found;
        }

        return from;
    }

    private List<Seeker> SeekersOf(KeyPattern pattern)
    {
        var levels = pattern.Levels;
        List<Seeker> seekers =
            [pattern.FixedLevels == 0 ? Seek : from => SeekBelow(pattern.Stem, from)];
        for (var depth = pattern.FixedLevels; depth < Math.Min(levels.Count, DepthMax); depth++)
        {
            if (levels[depth] != KeyPattern.AnyLevel)
            {
                seekers.Add(SeekerOf(depth, levels[depth]));
            }
        }

        if (!pattern.IsOpen)
        {
            seekers.Add(SeekerOf(LevelIndex.LevelCount, LevelIndex.TextOf(levels.Count)));
        }

        return seekers;
    }

    private Seeker SeekerOf(int depth, string text)
    {
        if (!_levels.TryGetValue(depth, out var index))
        {
            index = _levels[depth] = new(depth);
            foreach (var key in _keys)
            {
                index.Add(key);
            }
        }

        return from => index.Seek(text, from);
    }

    private string? Seek(string from) => string.CompareOrdinal(from, _keys.Max) > 0
        ? null
        : _keys.GetViewBetween(from, _keys.Max).Min;

    /// <summary>Other keys, such as <c>a-b</c>, lie between <c>a</c> and <c>a/b</c>.</summary>
    private string? SeekBelow(string stem, string from)
    {
        if (string.CompareOrdinal(from, stem) <= 0 && _keys.Contains(stem))
        {
            return stem;
        }

        var prefix = stem + '/';
        var key = Seek(Later(from, prefix));
        return key?.StartsWith(prefix, StringComparison.Ordinal) == true ? key : null;
    }
}
