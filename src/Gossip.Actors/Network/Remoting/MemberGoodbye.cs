using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>On the event stream: a cluster member has said that it is shutting down.</summary>
/// <param name="Address">Its address in Akka.Remote.</param>
/// <param name="Uid">Distinguishes its process from the next one at that address.</param>
internal sealed record MemberGoodbye(AkkaAddress Address, int Uid);
