using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Benchmarks.Worker;

/// <summary>Counts how often a node has lost a peer since this object was created.</summary>
internal sealed class DisconnectCounter
{
    private int _count;

    public DisconnectCounter(GossipNode node, CancellationToken stop) =>
        _ = CountAsync(node.WatchAsync(stop));

    public int Count => Volatile.Read(ref _count);

    private async Task CountAsync(IAsyncEnumerable<NodeEvent> events)
    {
        await foreach (var happened in events)
        {
            Interlocked.Add(ref _count, happened is NodeEvent.PeerRemoved ? 1 : 0);
        }
    }
}
