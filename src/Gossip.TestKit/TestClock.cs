using Gossip.Actors.Api.Packages;
using Gossip.Actors.Platform.Threading;

namespace Gossip.TestKit;

/// <summary>
/// A clock that runs at the normal speed, and whose time of day a test can advance. Register it as
/// the <see cref="TimeProvider"/> of a host, or use that of a <see cref="TestCluster"/>. Give all
/// nodes of a test the same one. Thread-safe.
/// </summary>
public sealed class TestClock : TimeProvider, IAdvanceableClock
{
    /// <summary>Keeps the time far from the last year that a cron expression can name.</summary>
    private static readonly TimeSpan AdvanceMax = TimeSpan.FromDays(36_500);

    private long _milliseconds;

    TimeProvider IAdvanceableClock.Base => Clocks.Default;

    long IAdvanceableClock.AdvanceMilliseconds => Interlocked.Read(ref _milliseconds);

    private TimeSpan Advanced => TimeSpan.FromMilliseconds(Interlocked.Read(ref _milliseconds));

    /// <summary>
    /// Moves the time of day forward. Delayed and recurring messages become due, and times to live
    /// end. Timers, timeouts and the pauses between retries keep running in real time.
    /// </summary>
    /// <param name="time">Not negative, and at most 100 years for all calls together.</param>
    public void Advance(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, AdvanceMax - Advanced);
        Interlocked.Add(ref _milliseconds, (long)Math.Ceiling(time.TotalMilliseconds));
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Advanced;
}
