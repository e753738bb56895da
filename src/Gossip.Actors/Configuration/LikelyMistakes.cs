using System.Globalization;

namespace Gossip.Actors.Configuration;

/// <summary>
/// Explains values that are valid but probably not what their author meant. They get warnings and
/// keep their meaning, because a node that ran with them must find its network and its data again.
/// </summary>
internal static class LikelyMistakes
{
    private const string Quotes = "'\"`‘’“”„";

    /// <summary>A smaller quota holds so few messages that MiB or GiB were probably meant.
    /// </summary>
    private const int PlausibleQuotaBytes = 64 * 1024;

    public static string? InDuration(string text) => Units.LacksUnit(text)
        ? $"{text} has no unit, so it means {text} milliseconds. Add the unit ms, s, m, h or d."
        : null;

    public static string? InQuota(string? text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var bytes)
        && bytes is > 0 and < PlausibleQuotaBytes
            ? $"The quota {text} has no unit, so it means {text} bytes. Add the unit B, KiB, MiB "
                + "or GiB."
            : null;

    public static string? InName(string text)
    {
        var shown = SettingTypes.Quote(text);
        return text switch
        {
            _ when text.Any(char.IsControl) =>
                $"{shown} contains a control character. In a quoted text, write a backslash as "
                + @"\\, or use / in a path. In a variable, remove the line ending.",
            [var first, .., var last] when IsQuote(first) || IsQuote(last) =>
                $"The quotation marks are part of the value {shown}. Use straight double quotes in "
                + "a file, and none in a variable.",
            [.., ';'] => $"The semicolon is part of the value {shown}. Remove it.",
            _ when text.Trim().Length < text.Length =>
                $"The spaces at the ends are part of the value {shown}. Remove them.",
            _ => null,
        };
    }

    public static string? InPath(string text) => text is "~" or ['~', '/' or '\\', ..]
        ? $"In {SettingTypes.Quote(text)}, ~ is the name of a directory, and not your home "
            + "directory. Write the full path."
        : InName(text);

    public static string? InPlaceOfNull(string text) => text.ToLowerInvariant() is "none" or "null"
        ? $"\"{text}\" is used as a name. For no value, write null without quotes in a file, or "
            + "none in a variable."
        : null;

    private static bool IsQuote(char c) => Quotes.Contains(c, StringComparison.Ordinal);
}
