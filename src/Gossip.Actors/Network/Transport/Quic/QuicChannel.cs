using System.Diagnostics;
using System.Net.Quic;
using System.Net.Sockets;
using System.Runtime.Versioning;

namespace Gossip.Actors.Network.Transport.Quic;

/// <summary>
/// A QUIC connection with the one stream that has all frames. Heartbeats overtake a backlog in the
/// association's queue. On a stream of their own they would wait for all of it, because MsQuic
/// serves streams in order of arrival, and .NET 10 cannot set priorities.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicChannel(QuicConnection connection, QuicStream stream, TimeProvider time)
    : SequentialStream
{
    /// <summary>A stream exists for the other side only when it has data.</summary>
    private static readonly byte[] Preface = [1];

    /// <summary>Closing a connection discards what the peer has not acknowledged yet.</summary>
    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(1);

    private Task _reading = Task.CompletedTask;

    /// <summary>Takes a dialled connection over, and closes it on failure.</summary>
    public static async Task<QuicChannel> OpenAsync(
        QuicConnection connection, TimeProvider time, CancellationToken stop)
    {
        QuicStream? stream = null;
        try
        {
            stream = await connection.OpenOutboundStreamAsync(QuicStreamType.Bidirectional, stop)
                .ConfigureAwait(false);
            await stream.WriteAsync(Preface, stop).ConfigureAwait(false);
            return new(connection, stream, time);
        }
        catch (Exception)
        {
            await ReleaseAsync(connection, stream).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Takes an accepted connection over, and closes it on failure.</summary>
    public static async Task<QuicChannel> AcceptAsync(
        QuicConnection connection, TimeProvider time, CancellationToken stop)
    {
        QuicStream? stream = null;
        try
        {
            stream = await connection.AcceptInboundStreamAsync(stop).ConfigureAwait(false);
            var preface = new byte[Preface.Length];
            await stream.ReadExactlyAsync(preface, stop).ConfigureAwait(false);
            return preface.SequenceEqual(Preface)
                ? new(connection, stream, time)
                : throw new TransportException("The stream does not begin like a Gossip node's.");
        }
        catch (Exception)
        {
            await ReleaseAsync(connection, stream).ConfigureAwait(false);
            throw;
        }
    }

    public DuplexStream AsDuplexStream(string remoteAddress) => new(
        Certificates.DidOf(connection.RemoteCertificate)
            ?? throw new UnreachableException("A handshake succeeded without a certificate."),
        remoteAddress, this, stream, CloseAsync)
    {
        HasTrustedUser = () => LoopbackUsers.IsTrusted(
            connection.LocalEndPoint, connection.RemoteEndPoint, ProtocolType.Udp),
    };

    /// <summary>
    /// Leaves a cancelled read running. Cancelling it in QUIC would make the peer's writes fail,
    /// and the peer could then close the connection before it has read this node's last frames.
    /// </summary>
    public override ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var read = stream.ReadAsync(buffer, CancellationToken.None);
        if (read.IsCompleted)
        {
            return read;
        }

        var pending = read.AsTask();
        _reading = pending;
        return new(pending.WaitAsync(cancellationToken));
    }

    /// <summary>Closes at once: another address of the same host has answered first.</summary>
    protected override void Dispose(bool disposing)
    {
        _ = ReleaseAsync(connection, stream);
        base.Dispose(disposing);
    }

    private static async Task ReleaseAsync(QuicConnection connection, QuicStream? stream)
    {
        // Without this, the peer would learn of the end only by its timeout. The connection also
        // goes first because disposing a stream waits for the peer.
        await connection.CloseAsync(0).AsTask()
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stream is not null)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }

        await connection.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask CloseAsync()
    {
        await EndBothWaysAsync().WaitAsync(LingerTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ReleaseAsync(connection, stream).ConfigureAwait(false);
    }

    private async Task EndBothWaysAsync()
    {
        try
        {
            stream.CompleteWrites();
            await _reading.ConfigureAwait(false);
            await stream.CopyToAsync(Null).ConfigureAwait(false);
            await stream.WritesClosed.ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException
            or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            // The connection is broken or was closed meanwhile, so there is nothing to wait for.
        }
    }
}
