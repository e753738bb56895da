namespace Gossip.NodeSimulation;

/// <summary>
/// The wall clock, the monotonic clock and the timers of a process. The timers are the runtime's
/// own objects, which <see cref="TimeHooks"/> sends here, so those of libraries are included.
/// </summary>
internal sealed class ProcessClock(SimulatedProcess process) : TimeProvider
{
    /// <summary>Code that treats a timestamp of zero as long ago is right on a real machine.
    /// </summary>
    private static readonly TimeSpan UptimeAtStart = TimeSpan.FromDays(1);

    private readonly Dictionary<ITimer, Alarm> _alarms = [];

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public TimeSpan Suspended { get; private set; }

    public TimeSpan Uptime => UptimeAtStart + process.Loop.Now - Suspended;

    public IEnumerable<ITimer> PendingTimers =>
        _alarms.Keys.Where(timer => !TimeHooks.IsDisposed(timer));

    public override DateTimeOffset GetUtcNow() =>
        process.Loop.TrueTime + process.Hardware.ClockError;

    public override long GetTimestamp() => Uptime.Ticks;

    /// <summary>As on Linux, the monotonic clock omits the time of a suspend.</summary>
    public void Omit(TimeSpan suspended) => Suspended += suspended;

    /// <summary>Sets a timer. A null delay stops it, and with a null period it fires once.
    /// </summary>
    public void Set(ITimer timer, TimeSpan? delay, TimeSpan? period)
    {
        _alarms.Remove(timer);
        if (delay is not null)
        {
            var alarm = new Alarm(Uptime + delay.Value, period);
            _alarms.Add(timer, alarm);
            Schedule(timer, alarm);
        }
    }

    private void Schedule(ITimer timer, Alarm alarm) =>
        process.Loop.Schedule(alarm.Due - Uptime, () =>
        {
            if (TimeHooks.IsDisposed(timer))
            {
                _alarms.Remove(timer);
            }
            else if (IsSet(timer, alarm))
            {
                process.Post(() => Fire(timer, alarm));
            }
        });

    private void Fire(ITimer timer, Alarm alarm)
    {
        if (!IsSet(timer, alarm))
        {
            return;
        }

        if (alarm.Due > Uptime)
        {
            Schedule(timer, alarm);
            return;
        }

        Set(timer, alarm.Period, alarm.Period);
        process.Enqueue(timer);
    }

    private bool IsSet(ITimer timer, Alarm alarm) =>
        ReferenceEquals(_alarms.GetValueOrDefault(timer), alarm);

    private sealed record Alarm(TimeSpan Due, TimeSpan? Period);
}
