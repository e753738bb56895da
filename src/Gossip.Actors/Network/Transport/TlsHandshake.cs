using System.Diagnostics;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Gossip.Actors.Network.Transport;

/// <summary>Handshake of mutual TLS, which proves the key of each side to the other.</summary>
internal static class TlsHandshake
{
    /// <summary>
    /// Time for the peer to end first. A socket closed with unread bytes resets, and the reset
    /// overtakes what was sent last.
    /// </summary>
    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Takes the stream over; disposes it when the handshake fails.</summary>
    /// <exception cref="TransportException">The peer is no Gossip node of this version.</exception>
    public static async Task<DuplexStream> HandshakeAsync(
        CarriedStream carried,
        string remote,
        Func<SslStream, CancellationToken, Task> authenticateAsync,
        TimeProvider time,
        CancellationToken stop)
    {
        var counted = new CountingStream(carried.Stream);
        var tls = new SslStream(counted);
        try
        {
            await authenticateAsync(tls, stop).ConfigureAwait(false);
            if (!TlsPolicy.Accepts(tls.SslProtocol, tls.NegotiatedCipherSuite))
            {
                throw new AuthenticationException($"{tls.NegotiatedCipherSuite} is not allowed.");
            }

            var peer = Certificates.DidOf(tls.RemoteCertificate)
                ?? throw new UnreachableException("A handshake succeeded without a certificate.");
            return new(peer, remote, tls, tls, () => CloseAsync(carried, tls, time))
            {
                Counted = counted,

                // A killed peer has no socket, and must not be reported as one of another user.
                HasTrustedUser = carried.Ends is var (near, far)
                    ? () => LoopbackUsers.IsTrusted(near, far) || (LoopbackUsers.HasLeft(near, far)
                        ? throw new TransportException($"{remote} closed the connection.")
                        : false)
                    : null,
            };
        }
        catch (Exception e)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            if (e is IOException or WebSocketException)
            {
                throw new TransportException(
                    $"{remote} aborted the TLS handshake. It is not accepting more connections, or "
                    + $"is not a Gossip node of this version and transport. {e.Message}",
                    e);
            }

            if (e is AuthenticationException or CryptographicException)
            {
                throw new TransportException(
                    $"{remote} is not a Gossip node of this version: {e.Message} Both peers must "
                    + "use TLS 1.3 (or 1.2 if gossip.tls-version allows it on both) and present a "
                    + "certificate with a P-256 key.",
                    e);
            }

            throw;
        }
    }

    private static async ValueTask CloseAsync(
        CarriedStream carried, SslStream tls, TimeProvider time)
    {
        using var late = new CancellationTokenSource(LingerTimeout, time);
        try
        {
            await tls.ShutdownAsync().WaitAsync(late.Token).ConfigureAwait(false);
            await carried.EndWritingAsync(late.Token).ConfigureAwait(false);
            var scratch = new byte[4096];
            while (await carried.Stream.ReadAsync(scratch, late.Token).ConfigureAwait(false) > 0)
            {
            }
        }
#pragma warning disable CA1031 // What OpenSSL says has a type without a name outside of .NET.
        catch (Exception)
#pragma warning restore CA1031
        {
            // The connection is broken, or a send is stuck, or the peer broke TLS after its
            // handshake: then there is nothing to end in order.
        }

        await tls.DisposeAsync().ConfigureAwait(false);
    }
}
