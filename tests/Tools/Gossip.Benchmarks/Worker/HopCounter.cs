using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// Over how many nodes entries came to each node that is connected with their author's, as the
/// nodes themselves report it.
/// </summary>
internal sealed class HopCounter(GossipNode author)
{
    /// <summary>Enough for a percentile; each asks every peer.</summary>
    private const int EntriesMax = 20;

    private readonly ConcurrentQueue<EntryId> _newest = [];

    /// <summary>Remembers an own entry, and forgets the oldest of too many.</summary>
    public void Add(Entry entry)
    {
        if (entry.Dot.Log.Author.Equals(author.Did))
        {
            _newest.Enqueue(entry.Id);
        }

        if (_newest.Count > EntriesMax)
        {
            _newest.TryDequeue(out _);
        }
    }

    public async Task<List<int>> CountAsync(CancellationToken stop)
    {
        var hops = new List<int>();
        while (_newest.TryDequeue(out var entry))
        {
            var route = await author.TraceAsync(entry.ToString(), NodeWorker.Topic, stop);
            var senders = route.Nodes.Where(n => n.Trace.From is not null)
                .ToDictionary(n => n.Node, n => n.Trace.From!);
            hops.AddRange(senders.Keys.Select(node => HopsTo(node, senders)));
        }

        return hops;
    }

    private static int HopsTo(Did node, Dictionary<Did, Did> senders)
    {
        var hops = 0;
        for (; senders.TryGetValue(node, out var sender) && hops <= senders.Count; node = sender)
        {
            hops++;
        }

        return hops;
    }
}
