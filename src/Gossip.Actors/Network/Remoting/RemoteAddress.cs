using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Addresses of nodes in Akka.Remote: <c>akka.gossip://gossip@KEY.HOST:PORT</c>, whatever the actor
/// system is called. KEY is a label made from the node's key, so no node can claim the address of
/// another, and no claim has to be verified by connecting back.
/// </summary>
internal static class RemoteAddress
{
    /// <summary>Scheme of this transport alone: others in the system stay unchanged.</summary>
    public const string Scheme = "gossip";

    /// <summary>The name of every actor system, as peers see it.</summary>
    public const string SystemName = "gossip";

    /// <summary>Bytes of a key's SHA-256 in its label: as hex they fit one label of a host name.
    /// </summary>
    private const int LabelBytes = 16;

    /// <summary>
    /// Prefix of an IPv6 address, whose colons become dashes: a host name has no colons.
    /// </summary>
    private const string Ipv6 = "ipv6-";

    /// <summary>Address that asks Akka by which address peers know this system.</summary>
    public static readonly AkkaAddress Any = new($"akka.{Scheme}", SystemName, "any", 1);

    /// <param name="node">The node.</param>
    /// <param name="listenAddress">HOST:PORT where it can be dialled; empty: nowhere.</param>
    /// <param name="process">
    /// Used as the port when the node does not listen: processes with one key need different
    /// addresses.
    /// </param>
    /// <exception cref="TransportException">The text is no address.</exception>
    public static AkkaAddress Of(Did node, string listenAddress, int process)
    {
        if (listenAddress.Length == 0)
        {
            return new(Scheme, SystemName, LabelOf(node), process);
        }

        var (host, port) = HostAndPort.Parse(listenAddress);
        var name = host.Contains(':', StringComparison.Ordinal)
            ? Ipv6 + host.Replace(':', '-')
            : host;
        return new(Scheme, SystemName, $"{LabelOf(node)}.{name}".ToLowerInvariant(), port);
    }

    /// <summary>HOST:PORT where this node can be dialled; null: nowhere.</summary>
    public static string? ListenAddressOf(AkkaAddress node)
    {
        var dot = node.Host?.IndexOf('.', StringComparison.Ordinal) ?? -1;
        if (dot < 0)
        {
            return null;
        }

        var name = node.Host![(dot + 1)..];
        var host = name.StartsWith(Ipv6, StringComparison.Ordinal)
            ? name[Ipv6.Length..].Replace('-', ':')
            : name;
        return new HostAndPort(host, node.Port!.Value).ToString();
    }

    /// <summary>Whether an address belongs to the node with this key.</summary>
    public static bool IsOf(AkkaAddress address, Did node) =>
        address.Host?.Split('.')[0] == LabelOf(node);

    /// <summary>The label of a node that does not listen; null for one that does.</summary>
    public static string? DialerLabelOf(AkkaAddress node) =>
        ListenAddressOf(node) is null ? node.Host : null;

    public static string LabelOf(Did node) =>
        Convert.ToHexStringLower(Hash.OfBytes(node.Key).ToArray().AsSpan(0, LabelBytes));
}
