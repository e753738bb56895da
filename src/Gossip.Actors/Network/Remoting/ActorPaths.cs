using Akka.Actor;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The names in the path <c>/user/gossip/sessions/accept</c>. Peers send to this path, so the names
/// are part of the wire protocol.
/// </summary>
internal static class ActorPaths
{
    public const string Node = "gossip";
    public const string Sessions = "sessions";
    public const string Acceptor = "accept";

    /// <summary>The actor of a node that accepts new sessions.</summary>
    public static IActorRef AcceptorAt(ActorSystem system, Address node) =>
        ((ExtendedActorSystem)system).Provider.ResolveActorRef(
            new RootActorPath(node) / "user" / Node / Sessions / Acceptor);
}
