using System.Net.Sockets;
using System.Net.WebSockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Carries TLS in the binary messages of a WebSocket (RFC 6455), where only HTTP gets through. It
/// dials through the system's HTTP proxy, and port 443 by HTTPS, as a reverse proxy expects.
/// </summary>
internal sealed class WebSocketCarrier : ICarrier
{
    private const int HttpsPort = 443;

    public async Task<CarriedStream> DialAsync(
        HostAndPort address, Func<HostAndPort, CancellationToken, Task<Socket>> connect,
        CancellationToken stop)
    {
        using var http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            MaxResponseHeadersLength = WebSocketUpgrade.HeadBytesMax / 1024,
            ConnectCallback = async (to, _) => new NetworkStream(
                await connect(new(to.DnsEndPoint.Host, to.DnsEndPoint.Port), stop)
                    .ConfigureAwait(false),
                ownsSocket: true),
        });
        var socket = new ClientWebSocket();
        try
        {
            var scheme = address.Port == HttpsPort ? "wss" : "ws";
            await socket.ConnectAsync(new($"{scheme}://{address}/gossip"), http, stop)
                .ConfigureAwait(false);
            return Of(socket);
        }
        catch (Exception e) when (e is WebSocketException or UriFormatException)
        {
            socket.Dispose();
            var unreachable = e.InnerException?.InnerException as SocketException;
            throw unreachable ?? (Exception)new TransportException(
                $"{address} did not accept a WebSocket connection: {e.GetBaseException().Message} "
                + "All nodes of a network need the same gossip.transport.",
                e);
        }
    }

    public async Task<CarriedStream> AcceptAsync(Socket socket, CancellationToken stop)
    {
        await WebSocketUpgrade.AnswerAsync(socket, stop).ConfigureAwait(true);

        // It counts as silent until TLS begins, as on TCP.
        await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, stop).ConfigureAwait(true);
        return Of(WebSocket.CreateFromStream(
            new NetworkStream(socket, ownsSocket: true), new() { IsServer = true }));
    }

    private static CarriedStream Of(WebSocket socket) => new(
        new WebSocketBytes(socket),
        stop => socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, stop));
}
