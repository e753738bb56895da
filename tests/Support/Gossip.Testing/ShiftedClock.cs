using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Tests;

/// <summary>
/// The clock for tests of running nodes, which need real timers. It runs at the normal speed, and
/// a test can move it. Where no node runs, use <c>FakeTimeProvider</c>. Thread-safe.
/// </summary>
internal sealed class ShiftedClock : TimeProvider
{
    private long _shiftTicks;
    private long _skippedTicks;

    /// <summary>How wrong the date and time are. This does not affect elapsed time.</summary>
    public TimeSpan Shift
    {
        get => new(Interlocked.Read(ref _shiftTicks));
        set => Interlocked.Exchange(ref _shiftTicks, value.Ticks);
    }

    /// <summary>How much time has been skipped, on the wall clock and in elapsed time.</summary>
    public TimeSpan Skipped
    {
        get => new(Interlocked.Read(ref _skippedTicks));
        set => Interlocked.Exchange(ref _skippedTicks, value.Ticks);
    }

    /// <summary>Lets time pass at once. Timers that are running do not fire earlier.</summary>
    public void Skip(TimeSpan time) => Interlocked.Add(ref _skippedTicks, time.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Skipped + Shift;

    public override long GetTimestamp() =>
        base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);

    public void AddTo(IServiceCollection services) => services.AddSingleton<TimeProvider>(this);
}
