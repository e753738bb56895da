namespace Gossip.Actors.Runtime;

/// <summary>
/// Invites and revokes the members of trust-gated topics, <c>/user/gossip/trust-gates</c>. It runs
/// a <see cref="TrustGateWorker"/> as soon as the node may change the policy of such a topic.
/// </summary>
internal sealed class TrustGateActor(NodeContext node, TrustService trust) : WorkerActor(node)
{
    protected override Task RunAsync(CancellationToken stop) => trust.KeepGatesAsync(stop);
}
