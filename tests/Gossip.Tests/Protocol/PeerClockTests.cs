using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

/// <summary>When a session measures the offset of its peer's clock again.</summary>
public sealed class PeerClockTests
{
    private const long Hour = 3_600_000;

    [Fact]
    public void After_the_clock_was_set_it_measures_until_a_ping_is_answered_without_delay()
    {
        var clock = new PeerClock();
        clock.Receive(clock.Send(At(0, Hour)), At(0, Hour));
        Assert.False(clock.IsOutdated(At(3, Hour)));

        Assert.True(clock.IsOutdated(At(6, 2 * Hour)));
        clock.Ping(1, At(6, 2 * Hour));
        clock.Ping(2, At(60, 2 * Hour));
        clock.Receive(new GossipMessage.Pong(1) { Time = Hour + 7_000 }, At(61, 2 * Hour));
        Assert.True(clock.IsOutdated(At(61, 2 * Hour)));

        clock.Receive(new GossipMessage.Pong(2) { Time = Hour + 61_000 }, At(61, 2 * Hour));
        Assert.False(clock.IsOutdated(At(63, 2 * Hour)));
        Assert.Equal(-Hour, clock.Sample?.Offset);
    }

    private static ClockReading At(int seconds, long start) =>
        new(TimeSpan.FromSeconds(seconds), start + (seconds * 1000));
}
