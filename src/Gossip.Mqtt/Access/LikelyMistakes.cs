using System.Text.RegularExpressions;

namespace Gossip.Mqtt.Access;

/// <summary>
/// Recognizes names that Mosquitto takes literally, although their author meant something else. The
/// listener reads them in the same way, because devices may depend on that.
/// </summary>
internal static partial class LikelyMistakes
{
    public static string? FindInUser(string user) => FindInName(user, "user name");

    /// <param name="filter">The filter of a line.</param>
    /// <param name="isPattern">Whether its placeholders are replaced.</param>
    public static string? FindInFilter(string filter, bool isPattern) => filter switch
    {
        _ when AccessWord().IsMatch(filter) =>
            "The access counts as part of the topic, so it has no effect. Put an ordinary space "
            + "between the access and the topic.",
        _ when !isPattern && Placeholder().IsMatch(filter) =>
            "Only a line that begins with pattern replaces %u and %c.",
        _ => FindInName(filter, "topic"),
    };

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

    [GeneratedRegex("%[uc](?![0-9a-fA-F])")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^[""'`\u2018-\u201F]")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\s(#|;|//)")]
    private static partial Regex Comment();

    [GeneratedRegex(@"[\s\p{Cc}\p{Cf}-[ ]]")]
    private static partial Regex Invisible();
}
