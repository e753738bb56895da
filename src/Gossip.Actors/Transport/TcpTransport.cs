using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Gossip.Actors.Keys;

namespace Gossip.Actors.Transport;

/// <summary>
/// Transport over TCP and mutual TLS 1.3: a peer's DID is the key of its certificate.
/// </summary>
public sealed class TcpTransport(
    P256Signer keys,
    GossipTimeoutOptions times,
    GossipLimitOptions sizes,
    TimeProvider time) : ITransport
{
    private readonly Task<SslStreamCertificateContext> _own = Certificates.SelfSignedAsync(keys);

    /// <summary>Whether TLS travels in a WebSocket, for where only HTTP gets through.</summary>
    public bool UsesWebSocket { get; init; }

    /// <summary>Completes when handshakes can begin; fails if they never can.</summary>
    internal Task Ready => _own;

    private ICarrier Carrier => UsesWebSocket ? new WebSocketCarrier() : new TcpCarrier(time);

    /// <summary>Listens at each address of the name that this machine has.</summary>
    public async Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        var wanted = Address.Parse(address);
        try
        {
            var hosts = await ResolveAsync(wanted.Host, stop).ConfigureAwait(false);
            return new TcpAcceptor(
                Bind(hosts, wanted.Port), wanted, Carrier, _own, times, sizes, time);
        }
        catch (SocketException e)
        {
            throw new TransportException(
                e.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse =>
                        $"{address} is in use. Stop the program that listens there, or listen on "
                        + "another port.",
                    SocketError.AccessDenied =>
                        $"Permission to listen on {address} was denied. Ports below 1024 require "
                        + "privileges.",
                    _ =>
                        $"Cannot listen on {address}: {e.Message}. Check that the address belongs "
                        + "to this machine.",
                },
                e);
        }
    }

    public async Task<IConnection> DialAsync(string address, CancellationToken stop)
    {
        var wanted = Address.Parse(address);
        var own = await _own.ConfigureAwait(false);
        using var late = new CancellationTokenSource(times.HandshakeTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            var duplexStream = await TlsHandshake.HandshakeAsync(
                await Carrier.DialAsync(wanted, ConnectAsync, either.Token).ConfigureAwait(false),
                address,
                (tls, s) => tls.AuthenticateAsClientAsync(Certificates.Client(own), s),
                time,
                either.Token).ConfigureAwait(false);
            return new FramedConnection(duplexStream, times, sizes, time);
        }
        catch (SocketException e)
        {
            throw new TransportException(
                e.SocketErrorCode == SocketError.ConnectionRefused
                    ? $"Connection refused by {address}."
                    : $"{address} cannot be reached: {e.Message}.",
                e);
        }
        catch (OperationCanceledException e)
        {
            stop.ThrowIfCancellationRequested();
            throw new TransportException(
                $"{address} did not answer within {times.HandshakeTimeout}.", e);
        }
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken stop) =>
        IPAddress.TryParse(host, out var address)
            ? [address]
            : await Dns.GetHostAddressesAsync(host, stop).ConfigureAwait(false);

    private async Task<Socket> ConnectAsync(Address address, CancellationToken stop)
    {
        var hosts = await ResolveAsync(address.Host, stop).ConfigureAwait(false);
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

    /// <summary>Binds all addresses at one port, since peers may dial any of them.</summary>
    internal static List<Socket> Bind(IPAddress[] hosts, int port)
    {
        var bound = new List<Socket>();
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (var host in hosts.Distinct())
        {
            var socket = new Socket(host.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(new IPEndPoint(host, port));
                socket.Listen();
                port = ((IPEndPoint)socket.LocalEndPoint!).Port;
                bound.Add(socket);
            }
            catch (SocketException e)
            {
                socket.Dispose();
                failure = e;
                if (e.SocketErrorCode is not (SocketError.AddressNotAvailable
                    or SocketError.AddressFamilyNotSupported))
                {
                    bound.ForEach(other => other.Dispose());
                    throw;
                }
            }
        }

        return bound is [] ? throw failure : bound;
    }
}
