using System.Collections.Concurrent;

namespace Gossip.Crash;

/// <summary>What a fault does to an instance, to the links or to the server.</summary>
internal enum Disturbance
{
    /// <summary>From the start of a process until it is ready.</summary>
    Starting,

    /// <summary>From the step that ends a process until it has ended.</summary>
    Ending,
    Frozen,
    SlowLinks,
    BlockedLinks,
    ServerDown,
}

/// <summary>Records when something was disturbed, so that checks can tell what was promised.
/// </summary>
internal sealed class SeatTimeline
{
    private readonly ConcurrentQueue<Period> _periods = [];

    public bool IsCalm => !Since(SeatClock.Now).Any();

    /// <summary>Call it before the disturbance begins, and dispose of the result after it.
    /// </summary>
    public Period Begin(Disturbance kind, SeatInstance? instance = null)
    {
        var period = new Period(kind, instance);
        _periods.Enqueue(period);
        return period;
    }

    /// <summary>Returns the periods that overlap the given one.</summary>
    public IEnumerable<Period> Between(TimeSpan from, TimeSpan to) =>
        _periods.Where(period => period.From <= to && period.To >= from);

    public IEnumerable<Period> Since(TimeSpan from) => Between(from, TimeSpan.MaxValue);

    public bool Had(Disturbance kind, TimeSpan since) =>
        Since(since).Any(period => period.Kind == kind);

    /// <summary>Returns the time and what was disturbed shortly before it, for a violation.
    /// </summary>
    public string Describe(TimeSpan time)
    {
        var kinds = Between(time - TimeSpan.FromSeconds(10), time).Select(period => period.Kind);
        return $"{SeatClock.Format(time)} [{string.Join(", ", kinds.Distinct())}]";
    }

    internal sealed class Period(Disturbance kind, SeatInstance? instance) : IDisposable
    {
        private long _to = long.MaxValue;

        public Disturbance Kind => kind;

        public SeatInstance? Instance => instance;

        public TimeSpan From { get; } = SeatClock.Now;

        public TimeSpan To => new(Volatile.Read(ref _to));

        public void Dispose() =>
            Interlocked.CompareExchange(ref _to, SeatClock.Now.Ticks, long.MaxValue);
    }
}
