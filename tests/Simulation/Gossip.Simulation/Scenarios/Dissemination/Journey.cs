namespace Gossip.Simulation.Scenarios;

/// <summary>How one entry came to the nodes that did not write it.</summary>
internal sealed class Journey(TimeSpan written)
{
    private readonly Dictionary<int, Arrival> _arrivals = [];

    /// <summary>From the author's commit until each node had it.</summary>
    public IEnumerable<TimeSpan> Delays => _arrivals.Values.Select(a => a.At - written);

    /// <summary>Links that it had passed when each node got it first.</summary>
    public IEnumerable<int> Hops => _arrivals.Values.Select(a => a.Hops);

    /// <summary>How often each node got it, pushed or pulled.</summary>
    public IEnumerable<int> Copies => _arrivals.Values.Select(a => a.Copies);

    /// <summary>Whether a node lacks the entry, although it is written.</summary>
    public bool IsMissing(int node, TimeSpan at) =>
        at >= written && _arrivals.TryGetValue(node, out var arrival) && arrival.At > at;

    /// <summary>From the author's commit until then.</summary>
    public TimeSpan Since(TimeSpan at) => at - written;

    public void Arrive(int from, int to, TimeSpan now)
    {
        if (_arrivals.TryGetValue(to, out var arrival))
        {
            arrival.Copies++;
        }
        else
        {
            var hops = (_arrivals.GetValueOrDefault(from)?.Hops ?? 0) + 1;
            _arrivals.Add(to, new(now, hops) { Copies = 1 });
        }
    }

    private sealed record Arrival(TimeSpan At, int Hops)
    {
        public int Copies { get; set; }
    }
}
