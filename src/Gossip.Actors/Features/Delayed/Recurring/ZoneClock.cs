namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>
/// Finds out when the clocks of a time zone reach a local time, in Unix seconds. It asks .NET only
/// for the offset at an instant, because .NET misreports the local times that are skipped or
/// repeated in zones with negative daylight saving, such as Europe/Dublin.
/// </summary>
/// <remarks>Cronos is not given the zone, because its search can loop forever there.</remarks>
internal sealed class ZoneClock(TimeZoneInfo zone)
{
    /// <summary>No zone changes its offset twice within this time, or by more than it.</summary>
    private const long Day = TimeSpan.SecondsPerDay;

    /// <summary>Leaves room for the days that a search looks ahead.</summary>
    private const long SearchEnd = (ProtocolLimits.TimeMax / 1000) - (3 * Day);

    /// <summary>
    /// Returns the first instant at which a matching local time is shown or skipped, or null if
    /// there is none. The search goes through periods of at most a day that have one offset.
    /// </summary>
    /// <param name="from">The earliest instant that may be returned.</param>
    /// <param name="findMatch">Returns the first matching local time from a given one on.</param>
    /// <param name="repeats">Whether a local time counts again when it is repeated.</param>
    /// <exception cref="InvalidOperationException">A match is before the given time.</exception>
    public long? FindFirst(long from, Func<long, long?> findMatch, bool repeats)
    {
        // The search begins a day early to learn which local times have already been shown.
        var firstUnshown = long.MinValue;
        for (var start = from - Day; start < SearchEnd;)
        {
            var offset = OffsetAt(start);
            var end = FindEnd(start, offset);
            var next = end;
            if (end > from)
            {
                var first = start < from ? from + offset : Math.Min(start + offset, firstUnshown);
                first = repeats ? first : Math.Max(first, firstUnshown);
                if (findMatch(first) is not { } match)
                {
                    return null;
                }

                // A time that is not later would make the callers repeat their search endlessly.
                if (match < first)
                {
                    throw new InvalidOperationException("The schedule has gone back in time.");
                }

                if (match < end + offset)
                {
                    return Math.Max(match - offset, start);
                }

                // Only the changes near the beginning and near the match can affect the result.
                next = start > from + Day ? Math.Max(end, match - (2 * Day)) : end;
            }

            firstUnshown = Math.Max(firstUnshown, end + offset);
            start = next;
        }

        return null;
    }

    /// <summary>Returns the next change of the offset, or the instant a day later.</summary>
    private long FindEnd(long start, long offset)
    {
        var (before, end) = (start, start + Day);
        if (OffsetAt(end) == offset)
        {
            return end;
        }

        while (end - before > 1)
        {
            var middle = before + ((end - before) / 2);
            (before, end) = OffsetAt(middle) == offset ? (middle, end) : (before, middle);
        }

        return end;
    }

    private long OffsetAt(long instant) =>
        (long)zone.GetUtcOffset(DateTimeOffset.FromUnixTimeSeconds(instant)).TotalSeconds;
}
