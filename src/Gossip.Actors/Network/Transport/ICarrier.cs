using System.Net;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Carries the bytes of TLS over a TCP connection. Identity is proven inside, so a carrier and all
/// that stands between its ends need no trust.
/// </summary>
internal interface ICarrier
{
    /// <param name="address">Where the peer listens.</param>
    /// <param name="connect">Opens a TCP connection: to the peer, or to a proxy.</param>
    /// <param name="stop">Ends the attempt.</param>
    /// <exception cref="TransportException">What answers is no such carrier.</exception>
    Task<CarriedStream> DialAsync(
        HostAndPort address, Func<HostAndPort, CancellationToken, Task<Socket>> connect,
        CancellationToken stop);

    /// <summary>Waits for a stranger's first words; until then it costs little but its socket.
    /// </summary>
    /// <exception cref="TransportException">They are not this carrier's.</exception>
    Task<CarriedStream> AcceptAsync(Socket socket, CancellationToken stop);
}

/// <summary>Bytes both ways, and how to tell the peer that no more are written.</summary>
internal sealed record CarriedStream(Stream Stream, Func<CancellationToken, Task> EndWritingAsync)
{
    /// <summary>The ends of the TCP connection; null if a proxy may stand between the nodes.
    /// </summary>
    public (IPEndPoint Local, IPEndPoint Remote)? Ends { get; init; }
}
