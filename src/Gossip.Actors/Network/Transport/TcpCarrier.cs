using System.Net;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>Carries TLS directly on TCP.</summary>
internal sealed class TcpCarrier(TimeProvider time) : ICarrier
{
    public async Task<CarriedStream> DialAsync(
        HostAndPort address, Func<HostAndPort, CancellationToken, Task<Socket>> connect,
        CancellationToken stop) => Of(await connect(address, stop).ConfigureAwait(false));

    public async Task<CarriedStream> AcceptAsync(Socket socket, CancellationToken stop)
    {
        await ClientHelloWaiter.ArriveAsync(socket, time, stop).ConfigureAwait(true);
        return Of(socket);
    }

    private static CarriedStream Of(Socket socket) => new(
        new NetworkStream(socket, ownsSocket: true),
        _ =>
        {
            socket.Shutdown(SocketShutdown.Send);
            return Task.CompletedTask;
        })
    {
        Ends = ((IPEndPoint)socket.LocalEndPoint!, (IPEndPoint)socket.RemoteEndPoint!),
    };
}
