using System.Diagnostics;
using System.Globalization;
using Gossip.Actors.Features.Delayed.Recurring;

namespace Gossip.Tests.Recurring;

/// <summary>
/// Compares schedules with a clock that ticks minute by minute. Its offsets come from zdump, so it
/// shares neither Cronos nor <see cref="TimeZoneInfo"/> with the product.
/// </summary>
[Row("G45")]
[Slow]
public sealed class SystemZoneTests
{
    private const string Folder = "/usr/share/zoneinfo";
    private const long Minute = TimeSpan.MillisecondsPerMinute;
    private const long Hour = TimeSpan.MillisecondsPerHour;
    private const long Day = TimeSpan.MillisecondsPerDay;

    private static readonly Rule[] Rules =
    [
        new("0 * * * *", Repeats: true, time => time.Minute == 0),
        new("*/15 * * * *", Repeats: true, time => time.Minute % 15 == 0),
        new("30 0-2 * * *", Repeats: true, time => time is { Minute: 30, Hour: <= 2 }),
        new("0 0 * * *", Repeats: false, time => time is { Minute: 0, Hour: 0 }),
        new("30 1 * * *", Repeats: false, time => time is { Minute: 30, Hour: 1 }),
        new("0,45 0,1,2,3,4,23 * * *", Repeats: false,
            time => time is { Minute: 0 or 45, Hour: <= 4 or 23 }),
        new("30 2 * * 0", Repeats: false,
            time => time is { Minute: 30, Hour: 2, DayOfWeek: DayOfWeek.Sunday }),
    ];

    [ShellFact($"command -v zdump; test -f {Folder}/zone.tab")]
    public async Task Every_zone_follows_the_rules_around_each_change_of_2027_and_2028()
    {
        var changes = await ListChangesAsync();

        List<string> wrong =
        [
            .. from change in changes
               from rule in Rules
               where !IsFollowed(rule, change)
               select $"{change.Zone} at {CronSchedule.FormatUtc(change.At)}: {rule.Cron}",
        ];

        Assert.Equal(4, changes.Count(change => change.Zone == "Europe/Dublin"));
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>Searches from each occurrence, from just before it, and from many other times.
    /// </summary>
    private static bool IsFollowed(Rule rule, Change change)
    {
        var schedule = new CronSchedule(rule.Cron, CronSchedule.FindZone(change.Zone));
        var expected = Tick(rule, change, change.At - (8 * Day), change.At + (9 * Day));
        var near = expected.Where(at => Math.Abs(at - change.At) <= 26 * Hour).ToList();
        long[] starts =
        [
            .. near, .. near.Select(at => at - 1),
            .. Enumerable.Range(-12, 25).Select(step => change.At + (step * 10 * Minute)),
            .. Enumerable.Range(-7, 8).Select(step => change.At + (step * Day)),
        ];
        return starts.All(start => schedule.FindNext(start) == FindFirstAfter(start));

        long FindFirstAfter(long start)
        {
            var index = expected.BinarySearch(start);
            return expected[index < 0 ? ~index : index + 1];
        }
    }

    private static List<long> Tick(Rule rule, Change change, long from, long to)
    {
        List<long> occurrences = [];
        var latest = from + change.Before - Minute;
        for (var now = from; now <= to; now += Minute)
        {
            var shown = now + (now < change.At ? change.Before : change.After);
            var occurs = rule.Repeats && shown <= latest && Matches(shown);

            // These are the times that the clock shows for the first time, or has just skipped.
            for (; latest < shown; latest += Minute)
            {
                occurs |= Matches(latest + Minute);
            }

            if (occurs)
            {
                occurrences.Add(now);
            }
        }

        return occurrences;

        bool Matches(long time) =>
            rule.Matches(new(DateTime.UnixEpoch.Ticks + (time * TimeSpan.TicksPerMillisecond)));
    }

    /// <summary>zdump prints one line for the second before a change, and one for the change.
    /// </summary>
    private static async Task<List<Change>> ListChangesAsync()
    {
        var zones = TimeZoneInfo.GetSystemTimeZones().Select(zone => zone.Id);
        var start = new ProcessStartInfo("zdump", ["-V", "-c", "2027,2029", .. zones])
        {
            RedirectStandardOutput = true,
        };
        using var zdump = Process.Start(start)!;
        var output = await zdump.StandardOutput.ReadToEndAsync();
        await zdump.WaitForExitAsync();
        Assert.Equal(0, zdump.ExitCode);
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split([' ', '='], StringSplitOptions.RemoveEmptyEntries));
        return [.. lines.Chunk(2).Select(pair => ReadChange(pair[0], pair[1]))];
    }

    private static Change ReadChange(string[] before, string[] after)
    {
        var culture = CultureInfo.InvariantCulture;
        var at = DateTimeOffset.Parse($"{after[3]} {after[2]} {after[5]} {after[4]}Z", culture);
        return new(after[0], at.ToUnixTimeMilliseconds(), ReadOffset(before), ReadOffset(after));

        long ReadOffset(string[] line) => long.Parse(line[^1], culture) * 1000;
    }

    private sealed record Rule(string Cron, bool Repeats, Func<DateTime, bool> Matches);

    private sealed record Change(string Zone, long At, long Before, long After);
}
