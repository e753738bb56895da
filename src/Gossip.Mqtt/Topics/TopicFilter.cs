namespace Gossip.Mqtt.Topics;

/// <summary>MQTT's rules for topic names and filters (sections 4.7 and 4.8 of version 5).</summary>
internal static class TopicFilter
{
    private const string SharePrefix = "$share/";

    public static bool IsValidName(ReadOnlySpan<char> name) =>
        !name.IsEmpty && !name.ContainsAny('+', '#', '\0');

    public static bool IsValid(ReadOnlySpan<char> filter)
    {
        foreach (var range in filter.Split('/'))
        {
            var level = filter[range];
            var isValid = level is "#"
                ? range.End.Value == filter.Length
                : level is "" or "+" || IsValidName(level);
            if (!isValid)
            {
                return false;
            }
        }

        return !filter.IsEmpty;
    }

    public static bool IsShared(string filter) =>
        filter.StartsWith(SharePrefix, StringComparison.Ordinal);

    /// <summary>Removes <c>$share/NAME/</c>. The result is empty if that is malformed.</summary>
    public static string WithoutShare(string filter) => !IsShared(filter) ? filter
        : filter.Split('/', 3) is [_, var share, var rest] && IsValidName(share) ? rest
        : "";

    /// <summary>Whether a subscription gets a name. A leading wildcard does not match $.</summary>
    public static bool Matches(string filter, string name) =>
        !Excludes(filter, name) && Contains(filter, name);

    /// <summary>Whether one level of a filter is this text, and is no wildcard.</summary>
    public static bool HasLevel(string filter, string level) =>
        IsValidName(level) && filter.Split('/').Contains(level);

    /// <summary>Whether one begins with a wildcard, and the other with $.</summary>
    public static bool Excludes(string filter, string other) =>
        other is ['$', ..] && filter is ['+' or '#', ..];

    /// <summary>Whether a filter includes a name, or all names of another filter.</summary>
    public static bool Contains(string filter, string other) => filter == other
        || IsBelowPrefix(filter, other) || Compare(filter, other, isOverlapEnough: false);

    /// <summary>Whether two filters have a name in common.</summary>
    public static bool Overlaps(string filter, string other) =>
        Compare(filter, other, isOverlapEnough: true);

    /// <summary>Each delivery is matched, and this common case needs no splitting.</summary>
    private static bool IsBelowPrefix(ReadOnlySpan<char> filter, ReadOnlySpan<char> other) =>
        filter is [.., '/', '#'] && other.StartsWith(filter[..^1]);

    private static bool Compare(
        ReadOnlySpan<char> filter, ReadOnlySpan<char> other, bool isOverlapEnough)
    {
        var otherLevels = other.Split('/');
        foreach (var range in filter.Split('/'))
        {
            var level = filter[range];
            if (level is "#" || !otherLevels.MoveNext())
            {
                return level is "#";
            }

            var otherLevel = other[otherLevels.Current];
            if (otherLevel is "#")
            {
                return isOverlapEnough;
            }

            var isWildcard = level is "+" || (isOverlapEnough && otherLevel is "+");
            if (!isWildcard && !level.SequenceEqual(otherLevel))
            {
                return false;
            }
        }

        return !otherLevels.MoveNext() || (isOverlapEnough && other[otherLevels.Current] is "#");
    }
}
