namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Numbers of open connections, in all and of each identity, and each identity's rate limits. An
/// identity that left is kept until its rate limits are unused again.
/// </summary>
internal sealed class PeerConnectionCounts(GossipOptions options, NodeClock clock)
{
    /// <summary>Number of identities at which unused ones are first removed.</summary>
    private const int SweptAt = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<Did, SharedRateLimiter> _known = [];
    private readonly TokenBucket _verifications =
        PeerRateLimiter.BucketOf(options.Rates.Verifications, options.Rates);

    private int _sweptAt = SweptAt;

    /// <summary>Connections in all, dialled and accepted.</summary>
    public int All { get; private set; }

    public int Accepted { get; private set; }

    /// <summary>The identity with the most connections.</summary>
    public (Did? Who, int Links) Busiest
    {
        get
        {
            lock (_gate)
            {
                var (who, known) = _known.DefaultIfEmpty().MaxBy(k => k.Value?.Links ?? 0);
                return (known is { Links: > 0 } ? who : null, known?.Links ?? 0);
            }
        }
    }

    public long VerificationsAsked
    {
        get
        {
            lock (_verifications)
            {
                return _verifications.AskedPerSecond(clock.Now.Elapsed);
            }
        }
    }

    /// <summary>
    /// Counts a connection, and returns the rate limits of its identity. Null when a limit is
    /// reached: which, and how many connections there are.
    /// </summary>
    public SharedRateLimiter? Enter(
        Did identity, bool isAccepted, out (LimitKind Limit, string? Reason) full)
    {
        var sizes = options.Sizes;
        var acceptedMax = sizes.AcceptedMax;
        lock (_gate)
        {
            var known = _known.GetValueOrDefault(identity);
            full =
                isAccepted && Accepted >= acceptedMax
                    ? (LimitKind.ConnectionsAccepted,
                        $"the limit of {acceptedMax} inbound connections")
                : All >= sizes.ConnectionsMax
                    ? (LimitKind.Connections, $"the limit of {sizes.ConnectionsMax} connections")
                : known?.Links >= sizes.ConnectionsPerIdentityMax
                    ? (LimitKind.ConnectionsPerIdentity,
                        $"the limit of {sizes.ConnectionsPerIdentityMax} connections per node key")
                : default;
            if (full.Reason is not null)
            {
                return null;
            }

            if (known is null)
            {
                Sweep();
                _known.Add(identity, known = new(options.Rates, _verifications, clock));
            }

            known.Links++;
            All++;
            Accepted += isAccepted ? 1 : 0;
            return known;
        }
    }

    public void Leave(Did identity, bool isAccepted)
    {
        lock (_gate)
        {
            _known[identity].Links--;
            All--;
            Accepted -= isAccepted ? 1 : 0;
        }
    }

    /// <summary>For each rate, the identity that asked for most in the last second.</summary>
    public Dictionary<LimitKind, (Did Who, long Asked)> Worst()
    {
        KeyValuePair<Did, SharedRateLimiter>[] all;
        lock (_gate)
        {
            all = [.. _known];
        }

        return all
            .SelectMany(known => known.Value.Asked().Select(a => (known.Key, a.Limit, a.Asked)))
            .Where(a => a.Asked > 0)
            .GroupBy(a => a.Limit)
            .Select(rate => rate.MaxBy(a => a.Asked))
            .ToDictionary(a => a.Limit, a => (a.Key, a.Asked));
    }

    /// <summary>Removes unused identities, each time that their number has doubled.</summary>
    private void Sweep()
    {
        if (_known.Count < _sweptAt)
        {
            return;
        }

        foreach (var (identity, known) in _known.ToArray())
        {
            if (known.Links == 0 && known.IsRested())
            {
                _known.Remove(identity);
            }
        }

        _sweptAt = Math.Max(SweptAt, 2 * _known.Count);
    }
}
