using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport.Quic;

/// <summary>
/// The smallest MTU over which MsQuic connects. It pads its first packets to this size and forbids
/// their fragmentation, and .NET has no setting for it. Source: MsQuic 2.7, docs/Settings.md.
/// </summary>
internal static class QuicPathMtu
{
    public const int BytesMin = 1288;

    /// <summary>Whether a dial got no answer, as when its packets are too large.</summary>
    public static bool MayExplain(TransportException failure) => failure.InnerException
        is OperationCanceledException
        or SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.MessageSize };

    public static TransportException AddAdvice(TransportException failure) => new(
        $"{failure.Message} QUIC needs an open UDP port, and a path with an MTU of at least "
        + $"{BytesMin} bytes. Some VPNs, such as Tailscale, have 1280; use TCP there.",
        failure);
}
