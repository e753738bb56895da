namespace Gossip.NodeSimulation;

/// <summary>
/// Virtual time. Work takes no time, and the loop jumps to the next event when all work is done.
/// Events that are due together run in the order in which they were scheduled.
/// </summary>
internal sealed class EventLoop
{
    public static readonly DateTimeOffset Origin = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PriorityQueue<Action, (long Ticks, long Number)> _events = new();
    private long _scheduled;

    /// <summary>The time since the run began.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>What a correct clock shows.</summary>
    public DateTimeOffset TrueTime => Origin + Now;

    /// <summary>Schedules an action, which runs outside of all simulated processes.</summary>
    public void Schedule(TimeSpan delay, Action action) =>
        _events.Enqueue(action, ((Now + delay).Ticks, _scheduled++));

    public void RunFor(TimeSpan duration) => RunUntil(static () => false, duration);

    /// <summary>Returns false if the time is over first.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan timeout)
    {
        var end = Now + timeout;
        while (!condition())
        {
            if (!_events.TryPeek(out _, out var due) || due.Ticks > end.Ticks)
            {
                Now = end;
                return false;
            }

            Now = new(due.Ticks);
            _events.Dequeue()();
        }

        return true;
    }
}
