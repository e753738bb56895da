using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;

namespace Gossip.Actors.Network.Transport.Quic;

/// <summary>Transport over QUIC. As with TCP, a peer's DID is the key of its certificate.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicTransport(
    P256Signer keys, GossipTimeoutOptions times, GossipLimitOptions sizes, TimeProvider time)
    : ITransport
{
    private readonly Task<SslStreamCertificateContext> _own = Certificates.SelfSignedAsync(keys);

    public async Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        var wanted = HostAndPort.Parse(address);
        var options = QuicSettings.Server(await _own.ConfigureAwait(false), times);
        try
        {
            // MsQuic shares its port with other processes and accepts any address, so it would
            // notice neither a second node nor a mistyped address. Ordinary sockets notice both.
            var hosts = await Endpoints.ResolveAsync(wanted.Host, stop).ConfigureAwait(false);
            var probes = Endpoints.Bind(hosts, wanted.Port, SocketType.Dgram);
            IPEndPoint[] free = [.. probes.Select(probe => (IPEndPoint)probe.LocalEndPoint!)];
            probes.ForEach(probe => probe.Dispose());

            var listening = wanted with { Port = free[0].Port };
            var acceptor = new QuicAcceptor(listening.ToString(), options, times, sizes, time);
            await acceptor.StartAsync(free, stop).ConfigureAwait(false);
            return acceptor;
        }
        catch (SocketException e)
        {
            throw Endpoints.CannotListen(address, e);
        }
        catch (QuicException e)
        {
            throw new TransportException($"Cannot listen on {address}: {e.Message}", e);
        }
    }

    public async Task<IConnection> DialAsync(string address, CancellationToken stop)
    {
        var wanted = HostAndPort.Parse(address);
        var own = await _own.ConfigureAwait(false);
        try
        {
            var channel = await Endpoints
                .DialAsync(address, ConnectAsync, times.HandshakeTimeout, time, stop)
                .ConfigureAwait(false);
            return new FramedConnection(channel.AsDuplexStream(address), times, sizes, time);
        }
        catch (TransportException e) when (QuicPathMtu.MayExplain(e))
        {
            throw QuicPathMtu.AddAdvice(e);
        }
        catch (Exception e) when (e is QuicException or AuthenticationException)
        {
            throw new TransportException(
                $"The QUIC handshake with {address} failed. It is not accepting more connections, "
                + $"or is not a Gossip node with this transport. {e.Message}",
                e);
        }

        async Task<QuicChannel> ConnectAsync(CancellationToken late) =>
            await new StaggeredConnect<QuicChannel>(
                (host, s) => OpenAsync(new(host, wanted.Port), own, s), time)
            .ConnectAsync(
                await Endpoints.ResolveAsync(wanted.Host, late).ConfigureAwait(false), late)
            .ConfigureAwait(false);
    }

    private async Task<QuicChannel> OpenAsync(
        IPEndPoint remote, SslStreamCertificateContext own, CancellationToken stop)
    {
        QuicConnection connection;
        try
        {
            connection = await QuicConnection
                .ConnectAsync(QuicSettings.Client(remote, own, times), stop).ConfigureAwait(false);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.HostUnreachable)
        {
            // This is how MsQuic reports the ICMP message for a closed port.
            throw new SocketException((int)SocketError.ConnectionRefused);
        }
        catch (QuicException e)
            when (e.QuicError is QuicError.ConnectionTimeout or QuicError.ConnectionIdle)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }

        return await QuicChannel.OpenAsync(connection, time, stop).ConfigureAwait(false);
    }
}
