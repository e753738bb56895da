using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Follows every entry that is written from now on, until it is disposed, to the nodes that are up
/// now; of those only to the ones named, if any are.
/// </summary>
internal sealed class Spread : IDisposable
{
    private readonly Cluster _cluster;
    private readonly Dictionary<EntryId, Journey> _journeys = [];
    private readonly HashSet<int> _receivers;

    public Spread(Cluster cluster, IEnumerable<SimulatedNode>? receivers = null)
    {
        _cluster = cluster;
        _receivers = [.. (receivers ?? cluster.Nodes).Where(n => n.IsUp).Select(n => n.Number)];
        cluster.Watch.Arrived += Arrive;
        cluster.Watch.Happened += Store;
    }

    /// <summary>How often a node that did not write an entry gets it, pushed or pulled.</summary>
    public double CopiesMean => (double)_journeys.Values.Sum(j => j.Copies.Sum()) / Expected;

    /// <summary>The most copies that one node got of one entry.</summary>
    public int CopiesMax => _journeys.Values.SelectMany(j => j.Copies).Max();

    /// <summary>Entries that nodes have stored which did not write them, once for each.</summary>
    public long Stored { get; private set; }

    /// <summary>Entries that some node has not stored yet, once for each.</summary>
    public long Lost => Expected - Stored;

    /// <summary>Of a hundred entries, those that came later than a second.</summary>
    public double LatePercent => 100.0 * _journeys.Values
        .Sum(j => j.Delays.Count(delay => delay > TimeSpan.FromSeconds(1))) / Expected;

    /// <summary>Until the last node has an entry, on average over the entries.</summary>
    public double LastMean => _journeys.Values.Average(j => j.Delays.Max().TotalMilliseconds);

    private long Expected => (long)_journeys.Count * (_receivers.Count - 1);

    public void Dispose()
    {
        _cluster.Watch.Arrived -= Arrive;
        _cluster.Watch.Happened -= Store;
    }

    /// <summary>Links that an entry passed until a node had it.</summary>
    public double Hops(double share) =>
        Quantile(_journeys.Values.SelectMany(j => j.Hops).Select(hops => (double)hops), share);

    /// <summary>From the author's commit until another node has the entry.</summary>
    public double Milliseconds(double share) => Quantile(
        _journeys.Values.SelectMany(j => j.Delays).Select(d => d.TotalMilliseconds), share);

    /// <summary>Until the last node has an entry.</summary>
    public double Everywhere(double share) => Quantile(
        _journeys.Values.Select(j => j.Delays.Max().TotalMilliseconds), share);

    /// <summary>From the author's commit until the last of these reads that lacks the entry.
    /// </summary>
    public double LastMissing(double share, IReadOnlyList<(int Node, TimeSpan At)> reads) =>
        Quantile(
            _journeys.Values.Select(journey => reads
                .Where(read => journey.IsMissing(read.Node, read.At))
                .Select(read => journey.Since(read.At).TotalMilliseconds)
                .DefaultIfEmpty(0).Max()),
            share);

    private static double Quantile(IEnumerable<double> values, double share)
    {
        var sorted = values.Order().ToArray();
        return sorted.Length == 0 ? 0 : sorted[(int)Math.Ceiling(share * sorted.Length) - 1];
    }

    private void Arrive(SimulatedNode from, SimulatedNode to, GossipMessage message)
    {
        if (!_receivers.Contains(to.Number))
        {
            return;
        }

        var entries = message switch
        {
            GossipMessage.Announcement pushed => pushed.Entries,
            GossipMessage.PullResponse pulled => pulled.Entries,
            _ => [],
        };
        foreach (var entry in entries)
        {
            _journeys.GetValueOrDefault(entry.Id)
                ?.Arrive(from.Number, to.Number, _cluster.Time.Now);
        }
    }

    private void Store(SimulatedNode node, Effect effect)
    {
        if (effect is Effect.ReportEntriesStored(_, var created, var received)
            && _receivers.Contains(node.Number))
        {
            created.ToList().ForEach(e => _journeys.Add(e.Id, new(_cluster.Time.Now)));
            Stored += received.Count(e => _journeys.ContainsKey(e.Id));
        }
    }
}
