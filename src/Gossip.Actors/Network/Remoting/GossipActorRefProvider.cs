using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Provider of Akka.Remote for an application without remoting of its own: there it has only the
/// transport of gossip, and opens no other port.
/// </summary>
/// <param name="systemName">As Akka passes them.</param>
/// <param name="settings">Of the system.</param>
/// <param name="eventStream">Of the system.</param>
internal sealed class GossipActorRefProvider(
    string systemName, Settings settings, EventStream eventStream)
    : RemoteActorRefProvider(systemName, settings, eventStream)
{
    public const string TypeName =
        "Gossip.Actors.Network.Remoting.GossipActorRefProvider, Gossip.Actors";
}
