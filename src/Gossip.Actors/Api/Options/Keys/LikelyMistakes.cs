using System.Globalization;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// Explains values that are valid but probably not what their author meant. They are never
/// corrected, because a node that ran with them must find its network and its data again.
/// </summary>
internal static class LikelyMistakes
{
    private const string Quotes = "'\"`‘’“”„";

    /// <summary>A smaller quota holds so few messages that MiB or GiB were probably meant.
    /// </summary>
    private const int PlausibleQuotaBytes = 64 * 1024;

    /// <summary>Lists the mistakes in the names and the directory that are not confirmed.</summary>
    /// <param name="options">The node's options.</param>
    /// <param name="formatOf">Returns the file system of a directory.</param>
    public static IEnumerable<(string Key, string Refusal)> In(
        GossipOptions options, Func<string, string> formatOf)
    {
        var hasSqlite = options is { HasSeat: false, Database: null };
        (string Key, string? Mistake)[] all =
        [
            ("network", InName(options.Network)),
            ("application-name", InOptionalName(options.ApplicationName)),
            ("node-name", InOptionalName(options.NodeName)),
            ("region", InOptionalName(options.Region)),
            ("data-directory", options.DataDirectory is { } directory
                ? InPath(directory)
                    ?? (hasSqlite ? NetworkFileSystem.RefusalForFormat(formatOf(directory)) : null)
                : null),
        ];
        var confirmed = SettingType.Split(OptionsBinder.Normalize(options.ConfirmedSettings ?? ""));
        return all
            .Where(found => found.Mistake is not null
                && !confirmed.Contains(OptionsBinder.Normalize(found.Key)))
            .Select(found => (found.Key,
                $"{found.Key}: {found.Mistake} To keep this value, for example because other "
                + $"nodes have it, add {found.Key} to confirmed-settings (ConfirmedSettings)"));
    }

    /// <summary>A file that exists under its exact path is not a mistake.</summary>
    public static string? InFile(string path) => InPath(path) is { } mistake && !File.Exists(path)
        ? $"{mistake} To keep this value, create the file"
        : null;

    public static string? InDuration(string text) => Units.LacksUnit(text)
        ? $"{text} has no unit, so it means {text} milliseconds. Add the unit ms, s, m, h or d."
        : null;

    /// <summary>Whether a quota is only a number, and too small to be a number of bytes.</summary>
    public static bool IsQuotaWithoutUnit(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var bytes)
        && bytes is > 0 and < PlausibleQuotaBytes;

    private static string? InOptionalName(string? text) =>
        text is null ? null : InPlaceOfNull(text) ?? InName(text);

    private static string? InName(string text)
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

    private static string? InPath(string text) => text is "~" or ['~', '/' or '\\', ..]
        ? $"In {SettingTypes.Quote(text)}, ~ is the name of a directory, and not your home "
            + "directory. Write the full path."
        : InOptionalName(text);

    private static string? InPlaceOfNull(string text) =>
        text.ToLowerInvariant() is "none" or "null"
            ? $"\"{text}\" is used as a name. For no value, write null without quotes in a file, "
                + "or none in a variable. With options from code or from Get<GossipOptions>(), "
                + "leave it unset, and set AllowInMemory for a node without a store."
            : null;

    private static bool IsQuote(char c) => Quotes.Contains(c, StringComparison.Ordinal);
}
