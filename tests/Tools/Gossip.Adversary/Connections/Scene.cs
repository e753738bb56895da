using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Adversary.Connections;

/// <summary>
/// Where is the node, whom could one pretend to be, and where does the node dial to?
/// </summary>
internal sealed record Scene(
    string Address, Did Self, string HonestAddress, Did Honest, Trap Trap)
{
    /// <summary>The node in Akka.Remote.</summary>
    public AkkaAddress Node => RemoteAddress.Of(Self, Address, 1);

    public AkkaAddress HonestNode => RemoteAddress.Of(Honest, HonestAddress, 1);

    /// <summary>Of an actor of the node.</summary>
    public string PathAt(string path) => PathAt(Node, path);

    public static string PathAt(AkkaAddress node, string path) =>
        $"{node.WithProtocol("akka." + node.Protocol)}{path}";
}
