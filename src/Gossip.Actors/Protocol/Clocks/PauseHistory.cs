using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Clocks;

/// <summary>
/// The one place that notices that the process has not run, as in a suspend, a debugger or a frozen
/// container. It takes a gap between two readings of the clocks for a pause.
/// </summary>
/// <remarks>It is immutable, so that it can be read without a lock.</remarks>
internal sealed record PauseHistory
{
    /// <summary>The clocks must be read at least this often.</summary>
    public static readonly TimeSpan BeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>A shorter gap is only the time between two beats.</summary>
    public static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1.5);

    /// <summary>So many of the latest pauses are always kept, because ages add them up.</summary>
    private const int RecentMax = 16;

    /// <summary>An older one stays only while it is longer than those that are added.</summary>
    private ImmutableArray<Pause> _pauses = [];

    /// <summary>
    /// Returns how long the gap between two readings can have been. A frozen virtual machine stops
    /// even the clock that counts a suspend, so a step of the system clock counts too.
    /// </summary>
    public static TimeSpan MeasureGap(ClockReading last, ClockReading now)
    {
        var byWallClock = now.Uncorrected.UnixMilliseconds - last.Uncorrected.UnixMilliseconds;
        var elapsed = now.Elapsed - last.Elapsed;
        return byWallClock > elapsed.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(byWallClock)
            : elapsed;
    }

    /// <summary>
    /// Returns the milliseconds since a reading of the monotonic clock, including the time in which
    /// the machine was frozen. A step of the system clock that a witness contradicts was no freeze.
    /// </summary>
    public long MeasureAge(TimeSpan since, ClockVerdict clock)
    {
        var origin = clock.Origin - (clock.Dissenters.IsEmpty ? 0 : clock.Uncertainty);
        var frozen = _pauses.Where(pause => pause.End > since).Sum(pause => Math.Clamp(
            origin - ClockJudge.OriginOf(pause.Start), 0, pause.UncountedMilliseconds));
        return (long)(clock.Reading.Elapsed - since).TotalMilliseconds + frozen;
    }

    /// <summary>Returns the latest pause that was longer than a time; null if none was.</summary>
    public Pause? FindLast(TimeSpan longerThan)
    {
        for (var i = _pauses.Length - 1; i >= 0; i--)
        {
            if (_pauses[i].Length > longerThan)
            {
                return _pauses[i];
            }
        }

        return null;
    }

    /// <summary>Adds the gap between two consecutive readings, if it was a pause.</summary>
    public PauseHistory After(ClockReading last, ClockReading now)
    {
        var length = MeasureGap(last, now);
        return length <= PauseMin ? this : this with
        {
            _pauses =
            [
                .. _pauses.SkipLast(RecentMax).Where(earlier => earlier.Length > length),
                .. _pauses.TakeLast(RecentMax),
                new(last, now.Elapsed, length),
            ],
        };
    }
}

/// <summary>A time in which the process has not run.</summary>
/// <param name="Start">The last reading before it.</param>
/// <param name="End">When it ended, by the monotonic clock.</param>
/// <param name="Length">Its length by the clock that has advanced more.</param>
internal sealed record Pause(ClockReading Start, TimeSpan End, TimeSpan Length)
{
    /// <summary>The part of its length that only the system clock shows.</summary>
    public long UncountedMilliseconds => (long)(Length - (End - Start.Elapsed)).TotalMilliseconds;
}
