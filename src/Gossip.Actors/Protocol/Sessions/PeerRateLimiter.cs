namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Rate limits of one identity. All its links share them, and so does its next link: reconnecting
/// gains nothing.
/// </summary>
internal interface IPeerRateLimiter
{
    /// <summary>Returns how many of these may be taken now; the rest is dropped.</summary>
    long Take(LimitKind limit, long amount, ClockReading now);
}

/// <summary>Token buckets, one per rate. Not thread-safe: callers must lock.</summary>
internal sealed class PeerRateLimiter : IPeerRateLimiter
{
    private readonly Dictionary<LimitKind, TokenBucket> _buckets = [];

    public PeerRateLimiter(GossipRateLimitOptions rates)
    {
        // A peer that connects may share, and ask about, every topic at once.
        Add(LimitKind.PeerSubscriptions, rates.PeerSubscriptions, WireLimits.TopicsMax);
        Add(LimitKind.PeerPulls, rates.PeerPulls, WireLimits.TopicsMax);

        // A peer that connects asks page by page until it knows all.
        Add(LimitKind.PeerExchanges, rates.PeerExchanges, 64);
        Add(LimitKind.PeerFrames, rates.PeerFrames, 0);
        Add(LimitKind.PeerBytes, rates.PeerBytes, 0);
        Add(LimitKind.PeerEntries, rates.PeerEntries, 0);
        Add(LimitKind.PeerVerifications, rates.PeerVerifications, 0);
        Add(LimitKind.PeerRows, rates.PeerRows, 0);

        void Add(LimitKind limit, int perSecond, int more) =>
            _buckets.Add(limit, BucketOf(perSecond, rates, more));
    }

    /// <summary>Takes from one rate; limits without a bucket here always fit.</summary>
    public long Take(LimitKind limit, long amount, ClockReading now) =>
        _buckets.TryGetValue(limit, out var bucket) ? bucket.Take(amount, now.Elapsed) : amount;

    /// <summary>Takes all of it, and says how long to wait before more is read.</summary>
    public TimeSpan Owe(LimitKind limit, long amount, ClockReading now) =>
        _buckets[limit].Owe(amount, now.Elapsed);

    /// <summary>Amount asked of each rate in the last second.</summary>
    public IEnumerable<(LimitKind Limit, long Asked)> Asked(ClockReading now) =>
        _buckets.Select(b => (b.Key, b.Value.AskedPerSecond(now.Elapsed)));

    /// <summary>True when all buckets are full, as in a new limiter.</summary>
    public bool IsRested(ClockReading now) => _buckets.Values.All(b => b.IsFull(now.Elapsed));

    internal static TokenBucket BucketOf(
        int perSecond, GossipRateLimitOptions rates, int more = 0) => new(
        perSecond,
        Math.Max(1, (long)(perSecond * rates.Burst.TotalSeconds)) + more);
}
