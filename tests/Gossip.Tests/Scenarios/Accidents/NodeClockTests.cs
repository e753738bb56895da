using Gossip.Actors.Platform;
using Gossip.Actors.Platform.Threading;
using Gossip.Actors.Protocol.Clocks;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Accidents;

[Row("G42")]
public sealed class NodeClockTests
{
    private static readonly TimeSpan Night = TimeSpan.FromHours(8);

    private readonly SleepingMachine _machine = new();
    private readonly ShiftedClock _source = new();
    private readonly NodeClock _clock;

    public NodeClockTests()
    {
        SystemServices.Replacement = _machine;
        _clock = new(_source);
        SystemServices.Replacement = null;
    }

    [Fact]
    public void A_suspend_is_elapsed_time_and_a_pause_but_no_reason_for_doubt()
    {
        var before = _clock.Time.GetTimestamp();

        (_machine.Slept, _source.Shift) = (Night, Night);

        Assert.True(_clock.Time.GetElapsedTime(before) >= Night);
        Assert.True(_clock.Now.Elapsed >= Night);
        Assert.False(_clock.Judge().IsInDoubt);
        Assert.NotNull(_clock.Pauses.FindLast(longerThan: Night / 2));
    }

    [Fact]
    public void The_same_step_without_a_suspend_is_a_jump()
    {
        _source.Shift = Night;

        Assert.True(_clock.Now.Elapsed < Night);
        Assert.True(_clock.Judge().IsInDoubt);
    }

    [Fact]
    public void Every_reading_is_corrected_except_the_one_that_peers_get()
    {
        var trusted = _source.GetUtcNow();

        _source.Shift = -Night;

        Assert.True(_clock.Time.GetUtcNow() > trusted - (Night / 2));
        var now = _clock.Now;
        Assert.Equal(8, (now.UnixMilliseconds - new PeerClock().Send(now)) / 3.6e6, precision: 2);
    }

    [Fact]
    public void A_short_pause_does_not_hide_an_earlier_long_one()
    {
        var time = new FakeTimeProvider();
        var clock = new NodeClock(time);
        foreach (var seconds in new[] { 60, 1, 2, 1 })
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            clock.Judge();
        }

        Assert.Equal(2, clock.Pauses.FindLast(PauseHistory.PauseMin)?.Length.TotalSeconds);
        Assert.Equal(60, clock.Pauses.FindLast(TimeSpan.FromSeconds(3))?.End.TotalSeconds);
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(-1, 0)]
    public void Ages_include_a_step_forward_and_not_a_step_back(int nights, int hours)
    {
        var before = _clock.Now.Elapsed;

        _source.Shift = nights * Night / 4;
        _clock.Judge();
        _source.Shift = nights * Night;

        Assert.Equal(hours, MeasureHours(before));
        Assert.Equal(0, MeasureHours(_clock.Now.Elapsed));
    }

    [Theory]
    [InlineData(1, -1, 0)]
    [InlineData(1, 0, 8)]
    [InlineData(0, 1, 0)]
    public void Ages_include_only_a_step_that_the_members_confirm(
        int nightsOfStep, int nightsOfMembers, int hours)
    {
        var before = _clock.Now.Elapsed;
        _source.Shift = nightsOfStep * Night;

        var now = _clock.Now;
        var offset = nightsOfMembers * (long)Night.TotalMilliseconds;
        var sample = new ClockSample(offset, ClockJudge.OriginOf(now) + offset, now.Elapsed);
        _clock.SetWitnesses(
        [
            new(Some.Author(0), null, sample, IsHub: false),
            new(Some.Author(1), null, sample, IsHub: false),
        ]);

        Assert.Equal(hours, MeasureHours(before));
    }

    private int MeasureHours(TimeSpan since) => (int)Math.Round(_clock.MeasureAge(since) / 3.6e6);

    private sealed class SleepingMachine : SystemServices
    {
        public TimeSpan Slept { get; set; }

        public override TimeSpan ReadSuspendedTime() => Slept;
    }
}
