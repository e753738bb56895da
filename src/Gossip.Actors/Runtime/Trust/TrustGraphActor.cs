namespace Gossip.Actors.Runtime;

/// <summary>
/// Keeps the trust graph up to date, <c>/user/gossip/trust-graph</c>. It runs a
/// <see cref="TrustGraphReader"/> as soon as the node has joined the topic of attestations.
/// </summary>
internal sealed class TrustGraphActor(NodeContext node, TrustService trust) : WorkerActor(node)
{
    protected override Task RunAsync(CancellationToken stop) => trust.ReadGraphAsync(stop);
}
