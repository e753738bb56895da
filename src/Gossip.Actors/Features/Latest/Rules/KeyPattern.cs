namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Selects keys by their levels, which slashes separate.</summary>
internal sealed class KeyPattern
{
    public const string AnyLevel = "+";

    private const string AnyRest = "#";

    private readonly string[] _levels;

    public KeyPattern(string pattern)
    {
        var levels = pattern.Split('/');
        IsOpen = levels[^1] == AnyRest;
        _levels = IsOpen ? levels[..^1] : levels;
        FixedLevels = _levels.TakeWhile(level => level != AnyLevel).Count();
        Stem = string.Join('/', _levels[..FixedLevels]);
    }

    /// <summary>The levels without a final <c>#</c>.</summary>
    public IReadOnlyList<string> Levels => _levels;

    /// <summary>Whether a key may have further levels.</summary>
    public bool IsOpen { get; }

    /// <summary>The number of levels before the first wildcard.</summary>
    public int FixedLevels { get; }

    /// <summary>The text of the levels before the first wildcard.</summary>
    public string Stem { get; }

    public bool Matches(ReadOnlySpan<char> key)
    {
        var ranges = key.Split('/');
        foreach (var level in _levels)
        {
            if (!ranges.MoveNext()
                || (level != AnyLevel && !key[ranges.Current].SequenceEqual(level)))
            {
                return false;
            }
        }

        return IsOpen || !ranges.MoveNext();
    }
}
