using Akka.Actor;

namespace Gossip.Actors.Api;

/// <summary>
/// The serializer that remoting.conf names. Akka creates it when it has read all settings and has
/// not started a transport yet, which is the time to attach the <see cref="GossipSetup"/>.
/// </summary>
internal sealed class AttachingSerializer(ExtendedActorSystem system)
    : SessionMessageSerializer(system, GossipSetup.Of(system)?.Attach(system));
