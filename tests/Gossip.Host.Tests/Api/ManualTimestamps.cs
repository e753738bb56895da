namespace Gossip.Host.Tests.Api;

/// <summary>A clock whose elapsed time advances only on request. Its timers are real.</summary>
internal sealed class ManualTimestamps : TimeProvider
{
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}
