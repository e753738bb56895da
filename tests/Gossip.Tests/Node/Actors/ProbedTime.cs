using Akka.Actor;

namespace Gossip.Tests.Runtime;

/// <summary>A clock that stands still, and sends each timer that is set to a probe.</summary>
internal sealed class ProbedTime(IActorRef probe) : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(
        TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(dueTime, () =>
        {
            Interlocked.Add(ref _ticks, dueTime.Ticks);
            callback(state);
        });
        probe.Tell(timer);
        return timer;
    }

    public sealed class Timer(TimeSpan delay, Action fire) : ITimer
    {
        public TimeSpan Delay => delay;

        /// <summary>Lets the delay pass, and calls the timer's owner.</summary>
        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period) => false;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
