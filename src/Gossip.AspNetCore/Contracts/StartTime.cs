using System.Globalization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Reads the time at which a reader starts, from a query or a command line.</summary>
internal static class StartTime
{
    public const string Forms =
        "a duration before now, such as 10m; a time such as 2026-01-31T09:00:00Z; or Unix "
        + "milliseconds";

    /// <summary>Fewer digits are probably seconds, or a duration without its unit.</summary>
    private const int MillisecondDigitsMin = 12;

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK",
    ];

    /// <summary>Returns null if the text has none of the <see cref="Forms"/>.</summary>
    /// <param name="text">The text.</param>
    /// <param name="now">The time from which a duration counts back.</param>
    /// <param name="zone">What is assumed for a time without a zone.</param>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now, DateTimeStyles zone)
    {
        var culture = CultureInfo.InvariantCulture;
        if (long.TryParse(text, NumberStyles.None, culture, out var milliseconds))
        {
            return text.Length >= MillisecondDigitsMin
                && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
                : null;
        }

        if (DateTimeOffset.TryParseExact(text, Formats, culture, zone, out var time))
        {
            return time;
        }

        return DurationText.Parse(text) is { } ago
            ? (ago < now - DateTimeOffset.UnixEpoch ? now - ago : DateTimeOffset.UnixEpoch)
            : null;
    }
}
