namespace Gossip.Actors.Platform.Threading;

/// <summary>A clock with the corrections of a <see cref="NodeClock"/>.</summary>
/// <remarks>Timers are those of the source, so they fire late after a suspend.</remarks>
internal sealed class TrustedTime(TimeProvider source, NodeClock clock) : TimeProvider
{
    private readonly TimeProvider _uncorrected = (source as IAdvanceableClock)?.Base ?? source;

    public TimeProvider Source => source;

    public override TimeZoneInfo LocalTimeZone => source.LocalTimeZone;

    public override long TimestampFrequency => source.TimestampFrequency;

    public override DateTimeOffset GetUtcNow()
    {
        var correction = TimeSpan.FromMilliseconds(clock.Now.Correction);
        return _uncorrected.GetUtcNow() + correction;
    }

    public override long GetTimestamp()
    {
        var suspended = (long)(clock.Suspended.TotalSeconds * TimestampFrequency);
        return source.GetTimestamp() + suspended;
    }

    public override ITimer CreateTimer(
        TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        source.CreateTimer(callback, state, dueTime, period);
}
