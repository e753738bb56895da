using System.Globalization;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>Parses and formats durations and sizes, in common units.</summary>
/// <remarks>
/// Akka.NET parses units only inside a HOCON value and formats none, but flags, variables and
/// <c>IConfiguration</c> need the same units, and the settings are printed with them.
/// </remarks>
internal static class Units
{
    private const decimal TicksPerMillisecond = TimeSpan.TicksPerMillisecond;

    private static readonly (string Names, decimal Ticks)[] Durations =
    [
        ("d day days", 86_400_000 * TicksPerMillisecond),
        ("h hour hours hr hrs", 3_600_000 * TicksPerMillisecond),
        ("m minute minutes min mins", 60_000 * TicksPerMillisecond),
        ("s second seconds sec secs", 1_000 * TicksPerMillisecond),
        ("ms milli millis millisecond milliseconds msec", TicksPerMillisecond),
        ("us micro micros microsecond microseconds", TicksPerMillisecond / 1_000),
        ("ns nano nanos nanosecond nanoseconds", TicksPerMillisecond / 1_000_000),
    ];

    private static readonly (string Names, decimal Bytes)[] Sizes =
    [
        ("GiB Gi G g gibibyte gibibytes", 1024 * 1024 * 1024),
        ("MiB Mi M m mebibyte mebibytes", 1024 * 1024),
        ("KiB Ki K k kibibyte kibibytes", 1024),
        ("B b byte bytes", 1),
        ("TiB Ti T t tebibyte tebibytes", 1024L * 1024 * 1024 * 1024),
        ("PiB Pi P p pebibyte pebibytes", 1024L * 1024 * 1024 * 1024 * 1024),
        ("kB kilobyte kilobytes", 1_000),
        ("MB megabyte megabytes", 1_000_000),
        ("GB gigabyte gigabytes", 1_000_000_000),
        ("TB terabyte terabytes", 1_000_000_000_000),
        ("PB petabyte petabytes", 1_000_000_000_000_000),
    ];

    /// <summary>
    /// Parses a duration with a unit, or in the .NET form <c>[d.]hh:mm:ss</c>. A number without a
    /// unit is milliseconds.
    /// </summary>
    /// <exception cref="FormatException">Says what was found.</exception>
    public static TimeSpan Duration(string text)
    {
        if (text.Contains(':', StringComparison.Ordinal))
        {
            return text.Count(c => c == ':') == 2
                && TimeSpan.TryParseExact(text.Trim(), "c", CultureInfo.InvariantCulture, out var t)
                && t >= TimeSpan.Zero
                ? t
                : throw new FormatException($"'{text}' is not in the form [d.]hh:mm:ss");
        }

        // A month that was read as a minute would delete entries.
        if (text.TrimEnd() is [.., (>= '0' and <= '9') or ' ', 'M'])
        {
            throw new FormatException($"'{text}' could mean minutes or months; use m or d");
        }

        var ticks = Amount(text, "ms", Durations, "time: ns, us, ms, s, m, h or d");
        return ticks <= TimeSpan.MaxValue.Ticks
            ? TimeSpan.FromTicks((long)ticks)
            : throw new FormatException($"'{text}' is too long");
    }

    /// <summary>Parses a size. A number without a unit is bytes.</summary>
    /// <exception cref="FormatException">Says what was found.</exception>
    public static long Bytes(string text)
    {
        var bytes = Amount(text, "B", Sizes, "size: B, KiB, MiB, GiB, kB, MB or GB");
        return bytes <= long.MaxValue && bytes == decimal.Truncate(bytes)
            ? (long)bytes
            : throw new FormatException($"'{text}' is not a whole number of bytes");
    }

    /// <summary>Parses a duration that needs a unit, because a guess could delete data.</summary>
    /// <exception cref="FormatException">Says what was found.</exception>
    public static TimeSpan Age(string text) => LacksUnit(text)
        ? throw new FormatException($"'{text}' needs a unit: ms, s, m, h or d")
        : Duration(text);

    /// <summary>Parses a size above which data is deleted. A small one needs a unit.</summary>
    /// <exception cref="FormatException">Says what was found.</exception>
    public static long Quota(string text) => LikelyMistakes.IsQuotaWithoutUnit(text)
        ? throw new FormatException($"'{text}' needs a unit: B, KiB, MiB or GiB")
        : Bytes(text);

    public static string ShowQuota(long bytes) =>
        LikelyMistakes.IsQuotaWithoutUnit(Show(bytes)) ? $"{bytes} B" : Show(bytes);

    /// <summary>Whether a duration is only a number. Zero is the same in every unit.</summary>
    public static bool LacksUnit(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && number != 0;

    public static string Show(TimeSpan time) => Show(time.Ticks, Durations[1..]);

    public static string Show(long bytes) => Show(bytes, Sizes[..4]);

    private static string Show(decimal amount, (string Names, decimal Factor)[] units)
    {
        var (names, factor) = Array.Find(units, unit => amount % unit.Factor == 0);
        return amount == 0 || names.StartsWith("B ", StringComparison.Ordinal)
            ? $"{amount:0}"
            : $"{amount / factor:0} {names.Split(' ')[0]}";
    }

    private static decimal Amount(
        string text, string unitIfNone, (string Names, decimal Factor)[] units, string known)
    {
        var trimmed = text.Trim();
        var digits = trimmed.TakeWhile(c => char.IsAsciiDigit(c) || c == '.').Count();
        if (!decimal.TryParse(trimmed[..digits], NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture, out var number))
        {
            throw new FormatException(trimmed is ['-', >= '0' and <= '9', ..]
                ? $"'{text}' is negative"
                : $"'{text}' does not begin with a number");
        }

        var name = trimmed[digits..].Trim();
        var (names, factor) = Array.Find(units, unit =>
            unit.Names.Split(' ').Contains(
                name.Length > 0 ? name : unitIfNone, StringComparer.OrdinalIgnoreCase));
        if (names is null)
        {
            throw new FormatException($"'{name}' is not a unit of {known}");
        }

        // The cap is far beyond every limit, and keeps the product from overflowing.
        return Math.Min(number, 1_000_000_000_000m) * factor;
    }
}
