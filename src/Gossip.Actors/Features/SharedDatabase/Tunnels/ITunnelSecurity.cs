using System.Net.Security;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>Makes both ends of a tunnel through the database prove their keys.</summary>
internal interface ITunnelSecurity
{
    /// <summary>Takes over the stream, and disposes of it after a failure.</summary>
    /// <exception cref="TransportException">The peer is not a Gossip node.</exception>
    Task<DuplexStream> HandshakeAsync(
        CarriedStream stream, string remote, bool isDialing, CancellationToken stop);
}

/// <summary>The TLS of every other connection, because any role can listen on any channel.
/// </summary>
internal sealed class TunnelTls(P256Signer keys, TlsVersion version, TimeProvider time)
    : ITunnelSecurity
{
    /// <summary>Most instances never need it.</summary>
    private readonly Lazy<Task<SslStreamCertificateContext>> _own =
        new(() => Certificates.SelfSignedAsync(keys));

    public async Task<DuplexStream> HandshakeAsync(
        CarriedStream stream, string remote, bool isDialing, CancellationToken stop)
    {
        var own = await _own.Value.ConfigureAwait(false);
        var protocols = new TlsPolicy(version).ProtocolsFor(isLoopback: false);
        return await TlsHandshake.HandshakeAsync(stream, remote, AuthenticateAsync, time, stop)
            .ConfigureAwait(false);

        Task AuthenticateAsync(SslStream tls, CancellationToken late) => isDialing
            ? tls.AuthenticateAsClientAsync(Certificates.Client(own, protocols), late)
            : tls.AuthenticateAsServerAsync(Certificates.Server(own, protocols), late);
    }
}
