using Gossip.Actors.Features.Delayed.Recurring;
using TimeZoneConverter;

namespace Gossip.Host.Configuration;

/// <summary>
/// Finds a time zone by its IANA or its Windows name on every system. .NET needs ICU to translate
/// these names, and the command runs without ICU so that it starts on any machine.
/// </summary>
internal static class ZoneNames
{
    /// <exception cref="FormatException">This machine does not know the zone.</exception>
    public static TimeZoneInfo Find(string name) =>
        FindInSystem(name.Trim()) ?? Translate(name.Trim()) ?? CronSchedule.FindZone(name);

    /// <summary>
    /// The result has the IANA name that ICU would give it, so that the command shares the record
    /// of a recurring message with applications and with other systems.
    /// </summary>
    private static TimeZoneInfo? Translate(string name)
    {
        if (TZConvert.TryWindowsToIana(name, out var iana, LinkResolution.Original))
        {
            // Some systems have only the current name of a zone, such as Asia/Kolkata.
            return FindInSystem(iana) ?? FindInSystem(TZConvert.WindowsToIana(name));
        }

        return TZConvert.TryIanaToWindows(name, out var id) && FindInSystem(id) is { } zone
            ? TimeZoneInfo.CreateCustomTimeZone(
                name, zone.BaseUtcOffset, name, name, name, zone.GetAdjustmentRules())
            : null;
    }

    private static TimeZoneInfo? FindInSystem(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone : null;
}
