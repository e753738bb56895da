using System.Globalization;
using Cronos;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Delayed;

/// <summary>The instants that a cron expression names in a time zone, in Unix milliseconds.
/// </summary>
internal sealed class CronSchedule
{
    private const int FieldsWithSeconds = 6;

    private readonly CronExpression _cron;
    private readonly TimeZoneInfo _zone;

    /// <exception cref="FormatException">The expression is invalid, or never occurs.</exception>
    public CronSchedule(string expression, TimeZoneInfo zone)
    {
        var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Expression = string.Join(' ', fields);
        _cron = Parse(Expression, hasSeconds: fields.Length == FieldsWithSeconds);
        _zone = zone;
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
                $"The time zone '{name}' is unknown. Use a name such as Europe/Oslo, and install "
                + "the package tzdata in a container.");

    /// <summary>Message ids contain this text, so it must never change.</summary>
    public static string FormatUtc(long instant) => DateTimeOffset.FromUnixTimeMilliseconds(instant)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns <see cref="ProtocolLimits.TimeMax"/> if there is no later occurrence.
    /// </summary>
    public long FindNext(long after) => _cron
        .GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(after), _zone)
        ?.ToUnixTimeMilliseconds() ?? ProtocolLimits.TimeMax;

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

    private static CronExpression Parse(string expression, bool hasSeconds)
    {
        try
        {
            var format = hasSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard;
            return CronExpression.Parse(expression, format);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or MissingSeedException)
        {
            var reason = e is CronFormatException ? $" {e.Message.TrimEnd('.')}." : "";
            throw new FormatException(
                $"The cron expression '{expression}' is invalid.{reason} Its fields are the "
                + "minute, hour, day, month and weekday, as in '0 2 * * *'.",
                e);
        }
    }

    private IEnumerable<long> ListAfter(long start)
    {
        for (var at = FindNext(start); at < ProtocolLimits.TimeMax; at = FindNext(at))
        {
            yield return at;
        }
    }
}
