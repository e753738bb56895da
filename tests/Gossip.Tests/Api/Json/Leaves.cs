using System.Collections;
using System.Drawing;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using NodaTime;

namespace Gossip.Tests.Library.Json;

/// <summary>Values of .NET and of NodaTime, from which messages are made.</summary>
internal static class Leaves
{
    public static readonly Shape[] All =
    [
        Ordinary(r => $"tea <{r.Next()}> \"ü\" 🍵"),
        Ordinary(r => r.Next(2) == 0 ? null : ""),
        Ordinary(r => r.Next(2) == 0 ? (int?)null : r.Next()),
        Ordinary(r => r.NextInt64()),
        Ordinary(r => r.Next(2) == 0),
        Ordinary(r => r.NextDouble()),
        Ordinary(r => r.Next() / 100m),
        Ordinary(r => (DayOfWeek)r.Next(9)),
        Ordinary(r => new Guid(BytesOf(r))),
        Ordinary(BytesOf),
        Ordinary(r => DateTime.UnixEpoch.AddTicks(r.NextInt64(1L << 54))),
        Ordinary(r => DateTimeOffset.FromUnixTimeSeconds(r.Next()).ToOffset(new(2, 0, 0))),
        Ordinary(r => DateOnly.FromDayNumber(r.Next(800_000))),
        Ordinary(r => new TimeOnly(r.Next())),
        Ordinary(r => TimeSpan.FromTicks(r.NextInt64())),
        Ordinary(r => new Uri($"https://example.com/{r.Next()}?a=b#c")),
        Ordinary(r => new Version(1, r.Next())),
        Ordinary(r => (Int128)r.NextInt64() << 60),
        Ordinary(r => new Point(r.Next(), r.Next())),
        Ordinary(r => JsonElement.Parse($"[{r.Next()}]")),
        Ordinary(r => new Quoted(r.NextInt64())),
        Doubtful(_ => double.NaN),
        Doubtful(r => BigInteger.Pow(r.Next(), 5)),
        Doubtful(r => new Complex(r.Next(), 1)),
        Doubtful(r => new Vector2(r.Next(), 1)),
        Doubtful(r => new Rune('a' + r.Next(26))),
        Doubtful(r => r.Next()..^1),
        Doubtful(r => Color.FromArgb(r.Next())),
        Doubtful(r => new IPAddress(BytesOf(r))),
        Doubtful(r => new StringBuilder().Append(r.Next())),
        Doubtful(r => new InvalidOperationException($"Error {r.Next()}")),
        Doubtful(r => new BitArray(BytesOf(r))),
        Doubtful(r => new ArrayList { r.Next() }),
        Doubtful(_ => TimeZoneInfo.Utc),
        Doubtful(_ => typeof(int)),
        Doubtful(r => new YearMonth(r.Next(1, 3000), 5)),
        Doubtful(r => new OffsetTime(TimeOf(r), OffsetOf(r))),
        Converted(InstantOf),
        Converted(DateOf),
        Converted(TimeOf),
        Converted(OffsetOf),
        Converted(r => DateOf(r) + TimeOf(r)),
        Converted(r => Duration.FromNanoseconds(r.NextInt64())),
        Converted(r => Period.FromDays(r.Next(1, 99)) + Period.FromHours(1)),
        Converted(r => InstantOf(r).WithOffset(OffsetOf(r))),
        Converted(r => InstantOf(r).InZone(DateTimeZoneProviders.Tzdb["Europe/Oslo"])),
        Converted(r => new Interval(NodaConstants.UnixEpoch, InstantOf(r))),
        Converted(r => new DateInterval(new(1900, 1, 1), DateOf(r))),
        Converted(r => new AnnualDate(r.Next(1, 13), 7)),
    ];

    private static Shape Ordinary<T>(Func<Random, T> create) => Of(create, Promise.Arrives);

    private static Shape Doubtful<T>(Func<Random, T> create) => Of(create, Promise.None);

    private static Shape Converted<T>(Func<Random, T> create) =>
        Of(create, Promise.ArrivesWithConverters);

    private static Shape Of<T>(Func<Random, T> create, Promise promise) =>
        new(typeof(T), random => create(random), promise);

    private static byte[] BytesOf(Random random) => random.GetItems<byte>([0, 1, 127, 255], 16);

    private static Instant InstantOf(Random random) =>
        Instant.FromUnixTimeSeconds(random.Next()).PlusNanoseconds(random.Next());

    private static LocalDate DateOf(Random random) => InstantOf(random).InUtc().Date;

    private static LocalTime TimeOf(Random random) => InstantOf(random).InUtc().TimeOfDay;

    private static Offset OffsetOf(Random random) => Offset.FromHours(random.Next(1, 12));

    private sealed record Quoted(
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] long Number);
}
