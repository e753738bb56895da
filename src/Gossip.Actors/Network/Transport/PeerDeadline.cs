namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Cancels a wait for a peer after so much time, but for time in which this process was held up.
/// It serves one wait after the other, and its timer runs on: there may be thousands a second.
/// </summary>
internal sealed class PeerDeadline : IDisposable
{
    private const long NotWaiting = long.MinValue;

    // Never disposed: the timer may just be firing.
    private readonly CancellationTokenSource _ended = new();
    private readonly TimeSpan _limit;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _start = NotWaiting;

    public PeerDeadline(TimeSpan limit, TimeProvider time)
    {
        (_limit, _time) = (limit, time);
        _timer = time.CreateTimer(
            static deadline => ((PeerDeadline)deadline!).Judge(), this,
            Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(limit, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Token => _ended.Token;

    public bool IsExpired { get; private set; }

    /// <summary>Gives the peer the whole time, from now on.</summary>
    public void Start() => Volatile.Write(ref _start, _time.GetTimestamp());

    /// <summary>Gives the peer the whole time again, if a wait is running. Thread-safe.</summary>
    public void Extend()
    {
        if (Volatile.Read(ref _start) is var start and not NotWaiting)
        {
            Interlocked.CompareExchange(ref _start, _time.GetTimestamp(), start);
        }
    }

    /// <summary>Ends a wait in time.</summary>
    public void Stop() => Volatile.Write(ref _start, NotWaiting);

    /// <summary>Cancels for good with another token, until the result is disposed.</summary>
    public CancellationTokenRegistration Follow(CancellationToken other) =>
        other.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended);

    /// <summary>Cancels this wait, and all later ones.</summary>
    public Task CancelAsync() => _ended.CancelAsync();

    public void Dispose() => _timer.Dispose();

    private void Judge()
    {
        var start = Volatile.Read(ref _start);
        var waited = start == NotWaiting ? TimeSpan.Zero : _time.GetElapsedTime(start);
        if (waited < _limit)
        {
            _timer.Change(_limit - waited, Timeout.InfiniteTimeSpan);
        }
        else if (LocalHealth.WasHeldUp(_limit, waited))
        {
            Interlocked.CompareExchange(ref _start, _time.GetTimestamp(), start);
            _timer.Change(_limit, Timeout.InfiniteTimeSpan);
        }
        else
        {
            IsExpired = true;
            _ended.Cancel();
        }
    }
}
