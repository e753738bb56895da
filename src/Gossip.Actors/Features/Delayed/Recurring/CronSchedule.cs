using System.Globalization;
using Cronos;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>The instants that a cron expression names in a time zone, in Unix milliseconds.
/// </summary>
internal sealed class CronSchedule
{
    private const int FieldsWithSeconds = 6;

    private readonly CronExpression _cron;
    private readonly TimeZoneInfo _zone;
    private readonly ZoneClock _clock;
    private readonly bool _isInterval;

    /// <exception cref="FormatException">
    /// The expression is invalid, never occurs, or means something else in another scheduler.
    /// </exception>
    public CronSchedule(string expression, TimeZoneInfo zone)
    {
        var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Expression = string.Join(' ', fields);
        _cron = Parse(Expression);
        if (FindAdvice(Expression, _cron) is { } advice)
        {
            throw new FormatException(
                $"The cron expression '{Expression}' is ambiguous. {advice} For the meaning that "
                + $"it has in Gossip, write '{Expression.Replace('?', '*')}'.");
        }

        (_zone, _clock, _isInterval) = (zone, new(zone), IsInterval(fields));
        if (FindNext(0) == ProtocolLimits.TimeMax)
        {
            throw new FormatException($"The cron expression '{Expression}' never occurs.");
        }
    }

    public string Expression { get; }

    /// <summary>The same on Windows and on Linux, where that is possible.</summary>
    public string ZoneName =>
        !_zone.HasIanaId && TimeZoneInfo.TryConvertWindowsIdToIanaId(_zone.Id, out var name)
            ? name
            : _zone.Id;

    /// <exception cref="FormatException">This machine does not know the zone.</exception>
    public static TimeZoneInfo FindZone(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name.Trim(), out var zone)
            ? zone
            : throw new FormatException(
                $"The time zone '{name}' is unknown. Use a name such as Europe/Oslo. In a "
                + "container, install the package tzdata, or copy /usr/share/zoneinfo into the "
                + "image.");

    public static string FormatUtc(long instant) => DateTimeOffset.FromUnixTimeMilliseconds(instant)
        .ToString(OccurrenceId.TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>Returns <see cref="ProtocolLimits.TimeMax"/> if there is no later occurrence.
    /// </summary>
    public long FindNext(long after)
    {
        var from = (after / 1000) + 1;
        return (_clock.FindFirst(from, FindMatch, repeats: _isInterval) * 1000)
            ?? ProtocolLimits.TimeMax;
    }

    /// <summary>Lists the next occurrences with their weekdays, in the schedule's zone.</summary>
    public string DescribeNext(long after, int count)
    {
        var times = ListAfter(after).Take(count)
            .Select(DateTimeOffset.FromUnixTimeMilliseconds)
            .Select(at => at.ToOffset(_zone.GetUtcOffset(at)))
            .Select(at => at.ToString("ddd yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture));
        return string.Join(", ", times);
    }

    /// <summary>
    /// Returns the latest occurrences of a period in order. It searches ever further back from the
    /// end, because a long downtime can contain millions.
    /// </summary>
    public long[] FindLatest(long after, long through, int countMax)
    {
        for (var reach = TimeSpan.MillisecondsPerMinute; ; reach *= 2)
        {
            var start = Math.Max(after, through - reach);
            long[] found = [.. ListAfter(start).TakeWhile(at => at <= through).TakeLast(countMax)];
            if (found.Length == countMax || start == after)
            {
                return found;
            }
        }
    }

    private static CronExpression Parse(string expression)
    {
        try
        {
            return CronExpression.Parse(expression, FormatOf(expression));
        }
        catch (Exception e) when (e is FormatException or ArgumentException or MissingSeedException)
        {
            var reason = e is CronFormatException ? $" {e.Message.TrimEnd('.')}." : "";
            var advice = FindAdvice(expression, meaning: null)
                ?? "Its fields are the minute, hour, day, month and weekday, as in '0 2 * * *'.";
            throw new FormatException(
                $"The cron expression '{expression}' is invalid.{reason} {advice}", e);
        }
    }

    private static CronFormat FormatOf(string expression) =>
        expression.Split(' ').Length == FieldsWithSeconds
            ? CronFormat.IncludeSeconds
            : CronFormat.Standard;

    /// <summary>Advice is useful only if it gives a valid expression with another meaning.
    /// </summary>
    private static string? FindAdvice(string expression, CronExpression? meaning) =>
        ForeignCron.Recognize(expression) is { Translation: var text } foreign
        && CronExpression.TryParse(text, FormatOf(text), out var meant)
        && meant != meaning
            ? foreign.Advice
            : null;

    /// <summary>Whether the second, minute or hour has a wildcard, a range or a step.</summary>
    private static bool IsInterval(string[] fields) => fields is [var macro]
        ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : fields[..^3].Any(field => field.AsSpan().ContainsAny("*?-/"));

    /// <summary>Cronos reads the local time as UTC, so that it applies no rules of a zone.
    /// </summary>
    private long? FindMatch(long localTime) => _cron
        .GetNextOccurrence(
            DateTimeOffset.FromUnixTimeSeconds(localTime), TimeZoneInfo.Utc, inclusive: true)
        ?.ToUnixTimeSeconds();

    private IEnumerable<long> ListAfter(long start)
    {
        for (var at = FindNext(start); at < ProtocolLimits.TimeMax; at = FindNext(at))
        {
            yield return at;
        }
    }
}
