using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// A network that this machine is part of, by one of its IPv4 addresses, and a socket for the
/// packets of multicast DNS there.
/// </summary>
internal sealed class LanSegment : IDisposable
{
    /// <summary>How the address of a listener begins that listens on all of them.</summary>
    public const string All = "0.0.0.0:";

    /// <summary>Some receivers discard packets with a lower one: RFC 6762, section 11.</summary>
    private const short TimeToLive = 255;

    /// <summary>Larger packets do not occur: RFC 6762, section 17.</summary>
    private const int PacketBytesMax = 9000;

    private static readonly IPEndPoint Group = new(IPAddress.Parse("224.0.0.251"), 5353);

    private readonly Socket _socket =
        new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

    private readonly byte[] _buffer = new byte[PacketBytesMax];

    private LanSegment(LanLink link)
    {
        Link = link;
        try
        {
            // Others on this machine listen there, too: the system's resolver, other nodes.
            _socket.SetSocketOption(
                SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            _socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.PacketInformation, true);
            _socket.Bind(new IPEndPoint(IPAddress.Any, Group.Port));
            _socket.SetSocketOption(
                SocketOptionLevel.IP, SocketOptionName.AddMembership,
                new MulticastOption(Group.Address, link.Own));
            _socket.SetSocketOption(
                SocketOptionLevel.IP, SocketOptionName.MulticastInterface,
                BitConverter.ToInt32(link.Own.GetAddressBytes()));
            _socket.SetSocketOption(
                SocketOptionLevel.IP, SocketOptionName.MulticastTimeToLive, TimeToLive);
            _socket.Ttl = TimeToLive;
        }
        catch (SocketException)
        {
            _socket.Dispose();
            throw;
        }
    }

    public LanLink Link { get; }

    /// <summary>This machine's IPv4 links, without loopback.</summary>
    public static IEnumerable<LanLink> Links =>
        from found in AddressesOf(AddressFamily.InterNetwork)
        select new LanLink(
            found.Interface.GetIPv4Properties().Index, found.Own.Address, found.Own.PrefixLength);

    /// <summary>Addresses on interfaces with a way to other networks come first.</summary>
    private static IEnumerable<(IPInterfaceProperties Interface, UnicastIPAddressInformation Own)>
        AddressesOf(AddressFamily family) =>
        from network in NetworkInterface.GetAllNetworkInterfaces()
        where network.OperationalStatus == OperationalStatus.Up
            && network.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = network.GetIPProperties()
        orderby properties.GatewayAddresses.Count == 0
        from address in properties.UnicastAddresses
        where address.Address.AddressFamily == family && !address.Address.IsIPv6LinkLocal
        select (properties, address);

    /// <summary>
    /// Where others can dial a listener: 0.0.0.0 and [::] stand for all addresses of this machine,
    /// and the first of them takes their place.
    /// </summary>
    public static string Dialable(string address)
    {
        var family = address.StartsWith(All, StringComparison.Ordinal) ? AddressFamily.InterNetwork
            : address.StartsWith("[::]:", StringComparison.Ordinal) ? AddressFamily.InterNetworkV6
            : AddressFamily.Unspecified;
        try
        {
            var port = address[address.LastIndexOf(':')..];
            var own = family == AddressFamily.Unspecified ? null
                : AddressesOf(family).Select(found => found.Own.Address).FirstOrDefault();
            return own is null ? address
                : family == AddressFamily.InterNetworkV6 ? $"[{own}]{port}" : $"{own}{port}";
        }
        catch (NetworkInformationException)
        {
            return address; // The system does not let this process look.
        }
    }

    /// <summary>
    /// Opens a socket on a link. Returns null if the link does not support multicast, or if another
    /// program has the port for itself.
    /// </summary>
    public static LanSegment? TryOpen(LanLink link)
    {
        try
        {
            return new(link);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    /// <summary>Sends a packet, by default to the group. Returns whether that worked.</summary>
    public bool TrySend(DnsPacket? packet, IPEndPoint? to = null)
    {
        try
        {
            return packet is null || _socket.SendTo(packet.Write(), to ?? Group) > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>
    /// Receives the next packet from this link. With a query that comes from a plain DNS client, it
    /// also returns where the response goes. Source: RFC 6762, sections 6, 6.7 and 11.
    /// </summary>
    public async Task<(DnsPacket Packet, IPEndPoint? Client)> ReceiveAsync(CancellationToken stop)
    {
        while (true)
        {
            var received = await _socket.ReceiveMessageFromAsync(_buffer, Group, stop)
                .ConfigureAwait(false);
            var (from, arrival) = ((IPEndPoint)received.RemoteEndPoint, received.PacketInformation);

            // Routers do not forward packets for the group, but anyone can send a unicast packet.
            // The socket also gets the group's packets of every other interface.
            if (!Group.Address.Equals(arrival.Address) || arrival.Interface != Link.Interface
                || DnsPacket.Read(_buffer.AsSpan(0, received.ReceivedBytes)) is not { } packet)
            {
                continue;
            }

            if (from.Port == Group.Port)
            {
                return (packet, null);
            }

            // A forged sender must not direct responses to another network.
            if (!packet.IsResponse && Link.Contains(from.Address))
            {
                return (packet, from);
            }
        }
    }

    public void Dispose() => _socket.Dispose();
}

/// <summary>An IPv4 address of this machine, with its interface's index and its subnet.</summary>
internal sealed record LanLink(int Interface, IPAddress Own, int PrefixLength)
{
    public bool Contains(IPAddress address) =>
        (ulong)(NumberOf(Own) ^ NumberOf(address)) >> (32 - PrefixLength) == 0;

    private static uint NumberOf(IPAddress address) =>
        BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());
}
