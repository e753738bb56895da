using System.Text.RegularExpressions;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Recognizes names that Mosquitto takes literally, although their author meant something else. The
/// listener reads them in the same way, because devices may depend on that, unless it would give
/// clients more rights than the author meant.
/// </summary>
internal static partial class LikelyMistakes
{
    public static string? FindInUser(string user) => FindInName(user, "user name");

    /// <param name="filter">The filter of a line.</param>
    /// <param name="isPattern">Whether its placeholders are replaced.</param>
    public static string? FindInFilter(string filter, bool isPattern) => filter switch
    {
        _ when AccessWord().IsMatch(filter) =>
            "The access counts as part of the topic. Write one access, an ordinary space and the "
            + "topic.",
        _ when !isPattern && Placeholder().IsMatch(filter) =>
            "Only a line that begins with pattern replaces %u and %c.",
        _ => FindInName(filter, "topic"),
    };

    /// <summary>Whether a line that allows something was meant to forbid it.</summary>
    /// <param name="rule">The line after its first word.</param>
    public static bool IsMisreadDenial(string rule) => DenyWord().IsMatch(rule);

    /// <summary>Whether a carriage return hides a denial, or the end of a user's lines.</summary>
    public static bool HidesRestriction(string line) =>
        line.Contains('\r', StringComparison.Ordinal) && HiddenRestriction().IsMatch(line);

    private static string? FindInName(string name, string kind) => name switch
    {
        _ when Quoted().IsMatch(name) => $"The quotes count as part of the {kind}. Remove them.",
        _ when Comment().IsMatch(name) =>
            $"The comment counts as part of the {kind}. Move it to a line that begins with #.",
        _ when Invisible().IsMatch(name) =>
            $"The {kind} contains a tab, a no-break space or another invisible character.",
        _ => null,
    };

    [GeneratedRegex(@"^(?i:deny|read|write|readwrite)([\s\p{Cf}]|$)")]
    private static partial Regex AccessWord();

    [GeneratedRegex(@"^(?i:deny$|((read|write|readwrite) +)?deny[\s\p{Cf}])")]
    private static partial Regex DenyWord();

    [GeneratedRegex(@"\r\s*(user|(topic|pattern)\s+deny)\s")]
    private static partial Regex HiddenRestriction();

    [GeneratedRegex("%[uc](?![0-9a-fA-F])")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^[""'`\u2018-\u201F]")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\s(#|;|//)")]
    private static partial Regex Comment();

    [GeneratedRegex(@"[\s\p{Cc}\p{Cf}-[ ]]")]
    private static partial Regex Invisible();
}
