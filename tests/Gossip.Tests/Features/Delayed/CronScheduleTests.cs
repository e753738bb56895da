using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Recurring;

[Row("G45")]
public sealed class CronScheduleTests
{
    /// <summary>In Oslo, 02:00 to 03:00 does not exist on 28 March 2027.</summary>
    [Fact]
    public void A_time_that_the_spring_change_skips_occurs_at_the_change() => Assert.Equal(
        ["27 02:30+01", "28 03:00+02", "29 02:30+02"],
        ListInOslo("30 2 * * *", "2027-03-27T00:00Z", "2027-03-29T12:00Z"));

    /// <summary>In Oslo, 02:00 to 03:00 exists twice on 31 October 2027.</summary>
    [Fact]
    public void A_time_that_the_autumn_change_repeats_occurs_once() => Assert.Equal(
        ["30 02:30+02", "31 02:30+02", "01 02:30+01"],
        ListInOslo("30 2 * * *", "2027-10-30T00:00Z", "2027-11-01T12:00Z"));

    [Fact]
    public void An_hourly_message_occurs_in_both_repeated_hours() => Assert.Equal(
        ["31 02:30+02", "31 02:30+01", "31 03:30+01"],
        ListInOslo("30 * * * *", "2027-10-31T00:00Z", "2027-10-31T03:00Z"));

    /// <summary>Ireland's standard time is the summer's, so its daylight saving is negative.
    /// </summary>
    [Theory]
    [InlineData("0 * * * *", "2027-03-28T00:30Z", "2027-03-28T01:00Z")]
    [InlineData("0 * * * *", "2027-03-28T01:00Z", "2027-03-28T02:00Z")]
    [InlineData("30 1 * * *", "2027-03-28T00:00Z", "2027-03-28T01:00Z")]
    [InlineData("*/15 * * * *", "2027-10-31T00:45Z", "2027-10-31T01:00Z")]
    [InlineData("30 1 * * *", "2027-10-31T00:30Z", "2027-11-01T01:30Z")]
    [InlineData("*/15 1 31 10 *", "2027-10-31T00:45Z", "2027-10-31T01:00Z")]
    [InlineData("30 1 28 3 *", "2026-04-01T00:00Z", "2027-03-28T01:00Z")]
    [InlineData("30 1 31 10 *", "2026-12-01T00:00Z", "2027-10-31T00:30Z")]
    [InlineData("@hourly", "2027-10-31T00:00Z", "2027-10-31T01:00Z")]
    [InlineData("@every_minute", "2027-10-31T00:59Z", "2027-10-31T01:00Z")]
    [InlineData("0/20 59 1 * * *", "2027-10-31T00:59:40Z", "2027-10-31T01:59Z")]
    public void The_rules_hold_in_Dublin(string cron, string after, string next)
    {
        var schedule = new CronSchedule(cron, CronSchedule.FindZone("Europe/Dublin"));

        Assert.Equal(Parse(next), schedule.FindNext(Parse(after)));
    }

    [Theory]
    [InlineData("2027-03-28T01:00Z")]
    [InlineData("2027-10-31T00:30Z")]
    public void Instances_that_start_around_a_change_agree_on_the_occurrence(string occurrence)
    {
        var cron = new CronSchedule("30 2 * * *", CronSchedule.FindZone("Europe/Oslo"));
        var at = Parse(occurrence);
        for (var offset = 1L; offset < 3 * TimeSpan.MillisecondsPerHour; offset += 59_999)
        {
            Assert.Equal(at, cron.FindNext(at - offset));
            Assert.Equal([at], cron.FindLatest(0, at + offset, countMax: 1));
        }
    }

    [Fact]
    public void A_search_fails_instead_of_returning_an_earlier_time() =>
        Assert.Throws<InvalidOperationException>(
            () => new ZoneClock(TimeZoneInfo.Utc).FindFirst(60, time => time - 1, repeats: true));

    [Theory]
    [InlineData("Pacific/Kiritimati")]
    [InlineData("Pacific/Pago_Pago")]
    public void Nothing_occurs_after_the_last_time(string zone)
    {
        var cron = new CronSchedule("* * * * *", CronSchedule.FindZone(zone));

        Assert.Equal(ProtocolLimits.TimeMax, cron.FindNext(ProtocolLimits.TimeMax));
    }

    [Theory]
    [InlineData("0 14 * * ? *", "Amazon EventBridge", "0 14 * * *")]
    [InlineData("0 9 ? * 2-6 *", "Amazon EventBridge", "0 9 * * MON-FRI")]
    [InlineData("0/15 * ? * * *", "Amazon EventBridge", "0/15 * * * *")]
    [InlineData("0 0 12 ? * 2", "Quartz", "0 0 12 * * MON")]
    [InlineData("0 0 12 ? * 1,7", "Quartz", "0 0 12 * * SUN,SAT")]
    [InlineData("0 0 12 ? * 6L", "Quartz", "0 0 12 * * FRIL")]
    [InlineData("0 0 12 ? * 6#3", "Quartz", "0 0 12 * * FRI#3")]
    [InlineData("0 0 12 ? * 2/2", "Quartz", "0 0 12 * * MON-SAT/2")]
    [InlineData("0 12 ? * 2", "Quartz or", "0 12 * * MON")]
    [Row("G54")]
    public void A_pasted_expression_is_refused_and_both_remedies_are_accepted(
        string pasted, string origin, string right)
    {
        var plain = pasted.Replace('?', '*');

        var error = Assert.Throws<FormatException>(() => Next(pasted));

        Assert.Contains($"comes from {origin}", error.Message, StringComparison.Ordinal);
        Assert.Contains($"write '{right}'", error.Message, StringComparison.Ordinal);
        Assert.Contains($"write '{plain}'", error.Message, StringComparison.Ordinal);
        Assert.NotEqual(Next(plain), Next(right));

        static string Next(string cron) =>
            new CronSchedule(cron, TimeZoneInfo.Utc).DescribeNext(0, 5);
    }

    [Theory]
    [InlineData("0 0 12 * * ?")]
    [InlineData("0 0 12 ? * MON-FRI")]
    [InlineData("0 0 12 ? * 1-7")]
    [InlineData("0 0 12 ? * */2")]
    [InlineData("0 0 12 ? * 0-4")]
    [InlineData("0 12 * * ?")]
    [InlineData("@daily")]
    public void An_expression_that_has_no_other_meaning_is_accepted(string cron) =>
        Assert.Equal(cron, new CronSchedule(cron, TimeZoneInfo.Utc).Expression);

    [Fact]
    public void Only_the_latest_occurrences_of_a_long_backlog_are_due()
    {
        var declared = Recurrence.Create("tick", " *  * * * * *\n", "jobs", _ => "", null);
        var now = Parse("2027-01-01T00:00Z");

        Assert.Equal([now - 1000, now], declared.SelectDue(0, runningSince: now - 500, now));
        var backlog = declared.SelectDue(0, runningSince: 0, now);
        Assert.Equal((1000, now), (backlog.Length, backlog[^1]));
    }

    [Theory]
    [InlineData("job", "0 25 * * *", "UTC", 1, "'0 25 * * *' is invalid")]
    [InlineData("job", "", "UTC", 1, "'' is invalid")]
    [InlineData("job", "H 2 * * *", "UTC", 1, "is invalid")]
    [InlineData("job", "0 9 ? * 2-6 2027", "UTC", 1, "'0 9 * * MON-FRI'")]
    [InlineData("job", "cron(0 14 * * ? *)", "UTC", 1, "write '0 14 * * *'")]
    [InlineData("job", "0 0 12 ? * L 2027", "UTC", 1, "* SAT'. An expression cannot select years")]
    [InlineData("job", "0 0 30 2 *", "UTC", 1, "never occurs")]
    [InlineData("job", "@daily", "Europe/Olso", 1, "'Europe/Olso' is unknown")]
    [InlineData("job", "@daily", "", 1, "'' is unknown")]
    [InlineData("job", "@daily", "UTC", 1001, "from 0 to 1000")]
    [InlineData("a/b", "@daily", "UTC", 1, "Its name")]
    public void A_mistake_is_named(string name, string cron, string zone, int missed, string cause)
    {
        var error = Assert.Throws<GossipException>(
            () => Recurrence.Create(name, cron, "a", _ => "", new() { MaxMissed = missed }, zone));

        Assert.Equal("options-invalid", error.Code);
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
    }

    private static long Parse(string time) =>
        DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    private static List<string> ListInOslo(string cron, string after, string through)
    {
        var declared = Recurrence.Create(
            "job", cron, "jobs",
            at => TimeZoneInfo.ConvertTimeBySystemTimeZoneId(at, "Europe/Oslo")
                .ToString("dd HH:mmzz", CultureInfo.InvariantCulture),
            null, "Europe/Oslo");
        var due = declared.SelectDue(Parse(after), Parse(after), Parse(through));
        var messages = Array.ConvertAll(due, declared.CreateMessage);
        Assert.Distinct(messages.Select(message => message.MessageId));
        return [.. messages.Select(message => (string)message.Value)];
    }
}
