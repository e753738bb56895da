namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Rate limits of one identity, shared by all its connections, and the limit on verifications that
/// all identities share. Thread-safe.
/// </summary>
internal sealed class SharedRateLimiter(
    GossipRateLimitOptions rates, TokenBucket verifications, NodeClock clock) : IPeerRateLimiter
{
    /// <summary>Shortest wait: shorter ones cost more than they delay. The debt remains.</summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(2);

    private readonly Lock _gate = new();
    private readonly PeerRateLimiter _own = new(rates);

    /// <summary>Open connections; guarded by <see cref="PeerConnectionCounts"/>.</summary>
    public int Links { get; set; }

    public long Take(LimitKind limit, long amount, ClockReading now)
    {
        if (limit == LimitKind.Verifications)
        {
            lock (verifications)
            {
                return verifications.Take(amount, now.Elapsed);
            }
        }

        lock (_gate)
        {
            return _own.Take(limit, amount, now);
        }
    }

    /// <summary>
    /// Counts a frame that was read, and waits until the next may be. TCP then slows the peer;
    /// others are not affected.
    /// </summary>
    public ValueTask ReadAsync(int bytes, Action<LimitKind> onSlowed, CancellationToken stop)
    {
        TimeSpan forFrames, forBytes;
        lock (_gate)
        {
            forFrames = _own.Owe(LimitKind.PeerFrames, 1, clock.Now);
            forBytes = _own.Owe(LimitKind.PeerBytes, bytes, clock.Now);
        }

        var wait = forBytes >= forFrames ? forBytes : forFrames;
        if (wait > TimeSpan.Zero)
        {
            onSlowed(wait == forBytes ? LimitKind.PeerBytes : LimitKind.PeerFrames);
        }

        return wait < WaitMin ? ValueTask.CompletedTask : new(Task.Delay(wait, clock.Time, stop));
    }

    public (LimitKind Limit, long Asked)[] Asked()
    {
        lock (_gate)
        {
            return [.. _own.Asked(clock.Now)];
        }
    }

    public bool IsRested()
    {
        lock (_gate)
        {
            return _own.IsRested(clock.Now);
        }
    }
}
