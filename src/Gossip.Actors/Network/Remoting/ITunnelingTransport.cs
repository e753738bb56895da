using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>A transport that also reaches peers through a shared database.</summary>
internal interface ITunnelingTransport
{
    /// <summary>Whether a connection with this remote address passes through the database.
    /// </summary>
    bool IsTunnel(string address);

    /// <summary>Returns where a node is dialed if others have its address too; otherwise null.
    /// </summary>
    string? FindDetour(AkkaAddress node);
}
