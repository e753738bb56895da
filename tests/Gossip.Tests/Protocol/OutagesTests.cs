using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Protocol;

[Row("E3")]
public sealed class OutagesTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    [Theory]
    [InlineData(400)]
    [InlineData(-25)]
    [InlineData(-100)]
    public void An_outage_keeps_its_entries_when_the_clock_jumps_just_before_or_after_its_end(
        int days)
    {
        var now = (100 + days) * Day;
        var leap = ClockLeap.Between(100 * Day, now, 0).ForEntries;
        var (by, first, last) = leap;
        var alone = Outages.None.Begin(60 * Day);
        Outages[] cases =
        [
            alone.Shift(by, first, last).End(now, hasDialed: true),
            alone.End(100 * Day, hasDialed: true).Shift(by, first, last),
        ];

        foreach (var stored in cases.Select(outages => Outages.Parse(outages.Text)))
        {
            Assert.All(Enumerable.Range(60, 40), day =>
                Assert.InRange(AgeOf(stored, leap.Move(day * Day), now + Day), Day / 2, Day));
        }
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 42)]
    public void A_short_reconnection_does_not_decide_whether_there_was_an_outage(
        bool wasOutage, long days)
    {
        var outages = Outages.None.Begin(0).End(40 * Day, hasDialed: false)
            .Begin(41 * Day).End(42 * Day, hasDialed: false);

        Assert.Equal(days * Day, AgeOf(outages.Decide(wasOutage), Day, 43 * Day));
    }

    private static long AgeOf(Outages outages, long arrived, long now) =>
        outages.AgeOf(new(1, 1, 0, arrived, default), now).ForExpiry;
}
