using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Transport over TCP and mutual TLS: a peer's DID is the key of its certificate.
/// </summary>
internal sealed class TcpTransport(
    P256Signer keys,
    GossipTimeoutOptions times,
    GossipLimitOptions sizes,
    TimeProvider time) : ITransport
{
    private readonly Task<SslStreamCertificateContext> _own = Certificates.SelfSignedAsync(keys);

    /// <summary>Whether TLS travels in a WebSocket, for where only HTTP gets through.</summary>
    public bool UsesWebSocket { get; init; }

    internal TlsPolicy Tls { get; init; } = new(TlsVersion.Tls13);

    /// <summary>Completes when handshakes can begin; fails if they never can.</summary>
    internal Task Ready => _own;

    private ICarrier Carrier => UsesWebSocket ? new WebSocketCarrier() : new TcpCarrier(time);

    /// <summary>Listens at each address of the name that this machine has.</summary>
    public async Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        var wanted = HostAndPort.Parse(address);
        try
        {
            var hosts = await Endpoints.ResolveAsync(wanted.Host, stop).ConfigureAwait(false);
            var sockets = Endpoints.Bind(hosts, wanted.Port, SocketType.Stream);
            return new TcpAcceptor(sockets, wanted, Carrier, ServerAsync, times, sizes, time);
        }
        catch (SocketException e)
        {
            throw Endpoints.CannotListen(address, e);
        }
    }

    public async Task<IConnection> DialAsync(string address, CancellationToken stop)
    {
        var wanted = HostAndPort.Parse(address);
        var options = Certificates.Client(
            await _own.ConfigureAwait(false), ProtocolsFor(wanted.IsOnLoopback));
        var isAccepted = false;
        var duplexStream = await Endpoints
            .DialAsync(
                address, HandshakeAsync, times.HandshakeTimeout, time, stop, () => isAccepted)
            .ConfigureAwait(false);
        return new FramedConnection(duplexStream, times, sizes, time);

        async Task<DuplexStream> HandshakeAsync(CancellationToken late) =>
            await TlsHandshake.HandshakeAsync(
                await Carrier.DialAsync(wanted, OpenAsync, late).ConfigureAwait(false),
                address,
                (tls, s) => tls.AuthenticateAsClientAsync(options, s),
                time,
                late).ConfigureAwait(false);

        async Task<Socket> OpenAsync(HostAndPort target, CancellationToken late)
        {
            var socket = await ConnectAsync(target, late).ConfigureAwait(false);
            isAccepted = true;
            return socket;
        }
    }

    /// <summary>A WebSocket on loopback may come from a proxy, and so from anywhere.</summary>
    private SslProtocols ProtocolsFor(bool isLoopback) =>
        Tls.ProtocolsFor(isLoopback && !UsesWebSocket);

    private async Task<SslServerAuthenticationOptions> ServerAsync(IPAddress remote) =>
        Certificates.Server(
            await _own.ConfigureAwait(false), ProtocolsFor(IPAddress.IsLoopback(remote)));

    private async Task<Socket> ConnectAsync(HostAndPort address, CancellationToken stop)
    {
        var hosts = await Endpoints.ResolveAsync(address.Host, stop).ConfigureAwait(false);
        return await new StaggeredConnect<Socket>(
            (host, s) => ConnectAsync(new IPEndPoint(host, address.Port), s), time)
            .ConnectAsync(hosts, stop).ConfigureAwait(false);
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint endPoint, CancellationToken stop)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(endPoint, stop).ConfigureAwait(false);
            return socket;
        }
        catch (Exception)
        {
            socket.Dispose();
            throw;
        }
    }
}
