using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;

namespace Gossip.Actors.Network.Transport.Quic;

/// <summary>Listens at one UDP port, with the same limits for strangers as over TCP.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicAcceptor(
    string address,
    QuicServerConnectionOptions options,
    GossipTimeoutOptions times,
    GossipLimitOptions sizes,
    TimeProvider time) : IListener
{
    /// <summary>
    /// .NET refuses the newest handshake when its backlog is full. The backlog is this many times
    /// larger than our own limit, so that the <see cref="AcceptLimiter"/> chooses instead.
    /// </summary>
    private const int BacklogFactor = 4;

    /// <summary>
    /// Handshakes that .NET is running. It does not say which one has failed, so a failed one
    /// stays until its deadline, or until the limiter needs its place.
    /// </summary>
    private readonly ConcurrentDictionary<QuicConnection, TaskCompletionSource> _handshakes = [];

    private readonly InboundConnections _inbound = new(times, sizes, time);
    private readonly List<(QuicListener Listener, Task Accepting)> _listeners = [];

    // Never disposed: a handshake may still be linking to it.
    private readonly CancellationTokenSource _stop = new();

    public string Address => address;

    public ImmutableArray<LimitStatus> Limits => _inbound.Limiter.Limits;

    /// <summary>Listens at all end points, or at none.</summary>
    public async Task StartAsync(IEnumerable<IPEndPoint> endPoints, CancellationToken stop)
    {
        try
        {
            foreach (var endPoint in endPoints)
            {
                var settings = new QuicListenerOptions
                {
                    ListenEndPoint = endPoint,
                    ApplicationProtocols = [QuicSettings.Protocol],
                    ListenBacklog = BacklogFactor * sizes.HandshakesMax,
                    ConnectionOptionsCallback = (connection, _, _) => new(Begin(connection)),
                };
                var listener = await QuicListener.ListenAsync(settings, stop).ConfigureAwait(false);
                _listeners.Add((listener, RunAsync(listener)));
            }
        }
        catch (Exception)
        {
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public Task<IConnection> AcceptAsync(CancellationToken stop) => _inbound.Ready.TakeAsync(stop);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        foreach (var (listener, accepting) in _listeners)
        {
            await accepting.ConfigureAwait(false);
            await listener.DisposeAsync().ConfigureAwait(false);
        }

        await _inbound.Ready.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Closes a connection that its owner disposes when it notices.</summary>
    private static async Task CloseAsync(QuicConnection connection)
    {
        try
        {
            await connection.CloseAsync(0).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QuicException or ObjectDisposedException)
        {
            // The handshake has already failed.
        }
    }

    private QuicServerConnectionOptions Begin(QuicConnection connection)
    {
        var remote = connection.RemoteEndPoint;
        var accepted = _inbound.Limiter.Enter(remote.Address, () => _ = CloseAsync(connection))
            ?? throw new TransportException("There are too many connections.");
        _inbound.Limiter.Begin(accepted);
        var handshake = _handshakes[connection] =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = AdmitAsync(connection, remote, accepted, handshake.Task);
        return options;
    }

    private async Task RunAsync(QuicListener listener)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var connection =
                    await listener.AcceptConnectionAsync(_stop.Token).ConfigureAwait(false);
                if (_handshakes.TryRemove(connection, out var handshake))
                {
                    handshake.SetResult();
                }
                else
                {
                    await CloseAsync(connection).ConfigureAwait(false);
                    await connection.DisposeAsync().ConfigureAwait(false);
                }
            }
#pragma warning disable CA1031 // A stranger chooses how a handshake fails, and must not end this.
            catch (Exception)
#pragma warning restore CA1031
            {
                // .NET reports each failed handshake here, and has disposed its connection.
            }
        }
    }

    private async Task AdmitAsync(
        QuicConnection connection, IPEndPoint remote, AcceptedSocket accepted, Task handshake)
    {
        using var late = new CancellationTokenSource(times.HandshakeTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, _stop.Token);
        await handshake.WaitAsync(either.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            // Whoever removes the entry decides: if this does, the connection is not ours.
            if (!_handshakes.TryRemove(connection, out _))
            {
                var channel = await QuicChannel.AcceptAsync(connection, time, either.Token)
                    .ConfigureAwait(false);
                await _inbound.AddAsync(accepted, channel.AsDuplexStream(remote.ToString()))
                    .ConfigureAwait(false);
                return;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException
            or SocketException or AuthenticationException)
        {
            // It is no Gossip node, is too slow or was closed by the limiter, or this node stops.
        }

        _inbound.Limiter.Leave(accepted);
    }
}
