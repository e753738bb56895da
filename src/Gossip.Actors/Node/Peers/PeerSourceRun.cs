using Gossip.Actors.Discovery;

namespace Gossip.Actors.Node.Peers;

/// <summary>Runs one source of peer addresses as long as the node runs.</summary>
internal sealed class PeerSourceRun(NodeContext node, PeerAdministration peers, IPeerSource source)
    : IPeerAddresses
{
    /// <summary>The wait that <see cref="IPeerSource.RunAsync"/> promises.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    public Job Job => new Job(
        "peer-source",
        $"The node cannot discover peers through {source.GetType().Name}",
        stop => source.RunAsync(node.Self, this, stop))
    {
        Owner = source.GetType().Name,
        RetryDelay = RetryDelay,
    };

    public void Discover(string address) => peers.Discover(address, source);

    public void Vanish(string address) => peers.Vanish(address, source);
}
