namespace Gossip.Mqtt.Access;

/// <summary>Replaces the placeholders %u and %c in a pattern of an ACL file.</summary>
internal static class AclPattern
{
    public static bool HasUser(string pattern) => pattern.Contains("%u", StringComparison.Ordinal);

    /// <summary>Whether it has a placeholder.</summary>
    public static bool Varies(string pattern) =>
        HasUser(pattern) || pattern.Contains("%c", StringComparison.Ordinal);

    /// <summary>Returns the filter in which each level with a placeholder is a wildcard.</summary>
    public static string Widen(string pattern) =>
        string.Join('/', pattern.Split('/').Select(level => Varies(level) ? "+" : level));

    /// <summary>A value that looks like a placeholder is not replaced again.</summary>
    public static string Fill(string pattern, string? user, string clientId) => string.Join(
        user,
        pattern.Split("%u").Select(part => part.Replace("%c", clientId, StringComparison.Ordinal)));

    /// <summary>
    /// Returns a filter that matches a name if the pattern does so for any client. A value can
    /// contain slashes, so all levels from the first placeholder to the last come from the name.
    /// </summary>
    public static string FillFrom(string pattern, string name)
    {
        if (!Varies(pattern))
        {
            return pattern;
        }

        var levels = pattern.Split('/');
        var head = levels[..Array.FindIndex(levels, Varies)];
        var tail = levels[^1] is "#" ? ["#"] : levels[(Array.FindLastIndex(levels, Varies) + 1)..];
        var rest = name.Split('/').Skip(head.Length).ToList();
        var filled = rest.Take(Math.Max(1, rest.Count - tail.Length));
        return string.Join('/', head.Concat(filled).Concat(tail));
    }
}
