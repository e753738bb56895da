using Gossip.Actors.Network.Transport;

namespace Gossip.Tests.Transport;

public sealed class PeerDeadlineTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    [Fact]
    public void It_ends_after_its_time_and_later_if_it_was_started_again()
    {
        var time = new OneTimer();
        using var deadline = new PeerDeadline(Limit, time);
        deadline.Start();
        time.Pass(TimeSpan.FromSeconds(9));
        deadline.Start();
        time.Pass(TimeSpan.FromSeconds(9));
        Assert.False(deadline.IsExpired);
        time.Pass(TimeSpan.FromSeconds(1));
        Assert.True(deadline.IsExpired);
    }

    [Fact]
    [Row("F9")]
    public void Time_in_which_the_process_was_stopped_is_given_again()
    {
        var time = new OneTimer();
        using var deadline = new PeerDeadline(Limit, time);
        deadline.Start();
        time.Pass(TimeSpan.FromSeconds(20));
        Assert.False(deadline.IsExpired);
        time.Pass(Limit);
        Assert.True(deadline.IsExpired);
    }

    [Fact]
    public void Time_between_two_waits_does_not_count()
    {
        var time = new OneTimer();
        using var deadline = new PeerDeadline(Limit, time);
        deadline.Start();
        deadline.Stop();
        time.Pass(Limit);
        time.Pass(Limit / 2);
        deadline.Start();
        time.Pass(Limit / 2);
        Assert.False(deadline.IsExpired);
        time.Pass(Limit / 2);
        Assert.True(deadline.IsExpired);
    }

    [Fact]
    [Row("G19")]
    public void An_extension_restarts_a_wait_and_begins_none()
    {
        var time = new OneTimer();
        using var deadline = new PeerDeadline(Limit, time);
        deadline.Extend();
        time.Pass(Limit);
        deadline.Start();
        time.Pass(Limit / 2);
        deadline.Extend();
        time.Pass(Limit / 2);
        Assert.False(deadline.IsExpired);
        time.Pass(Limit / 2);
        Assert.True(deadline.IsExpired);
    }

    /// <summary>A clock that jumps, and fires the timer then, however late.</summary>
    private sealed class OneTimer : TimeProvider, ITimer
    {
        private TimerCallback _callback = _ => { };
        private object? _state;
        private long _now;
        private long _due = long.MaxValue;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now;

        public void Pass(TimeSpan time)
        {
            _now += time.Ticks;
            if (_now >= _due)
            {
                _due = long.MaxValue;
                _callback(_state);
            }
        }

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            (_callback, _state) = (callback, state);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _due = _now + dueTime.Ticks;
            return true;
        }

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }

}
