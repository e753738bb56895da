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

    /// <summary>The server does not serve all of its clients, whatever the reason is.</summary>
    ServerDown,

    /// <summary>A failover loses what is committed meanwhile, in all tables.</summary>
    LostInFailover,

    /// <summary>A restore loses what is committed meanwhile, but only in Gossip's schema.</summary>
    LostInRestore,
}

/// <summary>Records when something was disturbed, so that checks can tell what was promised.
/// </summary>
internal sealed class SeatTimeline
{
    private readonly ConcurrentQueue<Period> _periods = [];

    public bool IsCalm => !Since(SeatClock.Now).Any();

    /// <summary>Call it before the disturbance begins, and dispose of the result after it.
    /// </summary>
    public Period Begin(Disturbance kind, SeatInstance? instance = null, TimeSpan? from = null)
    {
        var period = new Period(kind, instance, from ?? SeatClock.Now);
        _periods.Enqueue(period);
        return period;
    }

    /// <summary>Returns the periods that overlap the given one.</summary>
    public IEnumerable<Period> Between(TimeSpan from, TimeSpan to) =>
        _periods.Where(period => period.From <= to && period.To >= from);

    public IEnumerable<Period> Since(TimeSpan from) => Between(from, TimeSpan.MaxValue);

    public bool Had(Disturbance kind, TimeSpan since) =>
        Since(since).Any(period => period.Kind == kind);

    /// <summary>Returns how PostgreSQL may have lost what a call has committed, or null.</summary>
    public Disturbance? FindLoss(SeatCall call) => Between(call.Began, call.Returned)
        .FirstOrDefault(period =>
            period.Kind is Disturbance.LostInFailover or Disturbance.LostInRestore)?.Kind;

    public bool MayBeLost(SeatCall call) => FindLoss(call) is not null;

    /// <summary>Returns the time and what was disturbed shortly before it, for a violation.
    /// </summary>
    public string Describe(TimeSpan time)
    {
        var kinds = Between(time - TimeSpan.FromSeconds(10), time).Select(period => period.Kind);
        return $"{SeatClock.Format(time)} [{string.Join(", ", kinds.Distinct())}]";
    }

    internal sealed class Period(Disturbance kind, SeatInstance? instance, TimeSpan from)
        : IDisposable
    {
        private long _to = long.MaxValue;

        public Disturbance Kind => kind;

        public SeatInstance? Instance => instance;

        public TimeSpan From => from;

        public TimeSpan To => new(Volatile.Read(ref _to));

        public void Dispose() =>
            Interlocked.CompareExchange(ref _to, SeatClock.Now.Ticks, long.MaxValue);
    }
}
