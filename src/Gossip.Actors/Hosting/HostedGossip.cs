using Akka.Actor;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Waits for the host to start its node. To publish and subscribe, inject
/// <see cref="IGossipPublisher"/> and <see cref="IGossipSubscriber"/> instead.
/// </summary>
public sealed class HostedGossip
{
    private readonly Lazy<Task<GossipNode>> _node;
    private readonly Lazy<Task<GossipNode>> _start;

    internal HostedGossip(Func<Task<GossipNode>> node, Func<Task<GossipNode>> start) =>
        (_node, _start) = (new(node), new(start));

    /// <exception cref="GossipException">not-started, or why it could not start.</exception>
    public GossipNode Node => _node.Value.IsCompleted
        ? _node.Value.GetAwaiter().GetResult()
        : throw new GossipException(
            "not-started",
            "The node has not started yet. Start the host, or await HostedGossip.NodeAsync.");

    /// <summary>Returns the node, once it runs.</summary>
    /// <exception cref="GossipException">Why it could not start.</exception>
    public Task<GossipNode> NodeAsync(CancellationToken stop) => _node.Value.WaitAsync(stop);

    /// <summary>Returns the node, and starts it if the host has not done so yet.</summary>
    /// <exception cref="GossipException">Why it could not start.</exception>
    internal Task<GossipNode> StartAsync(CancellationToken stop) => _start.Value.WaitAsync(stop);

    /// <summary>The node of an application's actor system.</summary>
    /// <exception cref="GossipException">system-unfit: it will have none.</exception>
    internal static HostedGossip In(ActorSystem system) =>
        new(() => GossipSetup.Get(system).Node, () => AkkaNode.StartAsync(system));
}
