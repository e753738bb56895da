using Gossip.Actors.Api.Options.Keys;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Reads a duration from a query or a command line.</summary>
internal static class DurationText
{
    public const string Form = "a duration with a unit, such as 30s, 10m or 2d";

    /// <summary>
    /// Returns null for any other text. A unit is required, because 30 could mean seconds or
    /// milliseconds, and 09:30:00 could be a time of day.
    /// </summary>
    public static TimeSpan? Parse(string text)
    {
        try
        {
            return text is [.., var last] && char.IsAsciiLetter(last) ? Units.Duration(text) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
