using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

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

    /// <summary>Each is longer than all later ones, so the list stays short.</summary>
    private ImmutableArray<Pause> _pauses = [];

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
        // A virtual machine that is frozen stops even the clock that counts a suspend.
        var byWallClock = now.Uncorrected.UnixMilliseconds - last.Uncorrected.UnixMilliseconds;
        var length = TimeSpan.FromMilliseconds(
            Math.Max(byWallClock, (now.Elapsed - last.Elapsed).TotalMilliseconds));
        return length <= PauseMin ? this : this with
        {
            _pauses =
            [
                .. _pauses.Where(earlier => earlier.Length > length),
                new(last, now.Elapsed, length),
            ],
        };
    }
}

/// <summary>A time in which the process has not run.</summary>
/// <param name="Start">The last reading before it.</param>
/// <param name="End">When it ended, by the monotonic clock.</param>
/// <param name="Length">Its length by the clock that has advanced more.</param>
internal sealed record Pause(ClockReading Start, TimeSpan End, TimeSpan Length);
