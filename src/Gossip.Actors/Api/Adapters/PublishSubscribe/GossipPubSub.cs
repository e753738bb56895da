using Akka;
using Akka.Actor;
using Gossip.Actors.Api.Adapters.PublishSubscribe;

namespace Gossip.Actors.PublishSubscribe;

/// <summary>
/// Gives access to a mediator with the protocol of Akka.NET's DistributedPubSub, which publishes
/// and reads through the node of the actor system.
/// </summary>
public sealed class GossipPubSub : IExtension
{
    private GossipPubSub(ExtendedActorSystem system)
    {
        var node = GossipSetup.Get(system).Node;
        Mediator = system.SystemActorOf(
            Props.Create(() => new MediatorActor(node)), "gossip-mediator");

        // The node shuts down in the next phase. By then, sharded actors have stopped.
        var shutdown = CoordinatedShutdown.Get(system);
        const string Phase = CoordinatedShutdown.PhaseClusterShutdown;
        shutdown.AddTask(
            Phase,
            "gossip-mediator",
            () => Mediator.Ask<Done>(new MediatorActor.Drain(), shutdown.Timeout(Phase)));
    }

    /// <summary>
    /// The actor that takes <see cref="Publish"/>, <see cref="PublishWithAck"/>,
    /// <see cref="Subscribe"/> and <see cref="Unsubscribe"/>. It can be used before the node has
    /// started.
    /// </summary>
    public IActorRef Mediator { get; }

    /// <summary>Returns the extension of an actor system.</summary>
    /// <exception cref="GossipException">system-unfit: the actor system has no node.</exception>
    public static GossipPubSub Get(ActorSystem system) =>
        system.WithExtension<GossipPubSub, Provider>();

    private sealed class Provider : ExtensionIdProvider<GossipPubSub>
    {
        public override GossipPubSub CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
