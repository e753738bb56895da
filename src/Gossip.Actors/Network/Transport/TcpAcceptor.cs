using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Listener at one TCP port. Handshakes run side by side, each with a deadline, so a slow one
/// delays no other; an <see cref="AcceptLimiter"/> bounds what connections without one can hold.
/// </summary>
internal sealed class TcpAcceptor : IListener
{
    /// <summary>
    /// Scheduler for new connections: one at a time, and a few before other work has its turn. When
    /// a thousand come at once, they wait for each other, and no established peer waits for them.
    /// </summary>
    private readonly TaskScheduler _strangers = new ConcurrentExclusiveSchedulerPair(
        TaskScheduler.Default, maxConcurrencyLevel: 1, maxItemsPerTask: 8).ExclusiveScheduler;

    private readonly IReadOnlyList<Socket> _sockets;
    private readonly ICarrier _carrier;
    private readonly Func<IPAddress, Task<SslServerAuthenticationOptions>> _tls;
    private readonly GossipTimeoutOptions _times;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly InboundConnections _inbound;
    private readonly Task _accepting;

    /// <param name="sockets">Sockets that listen already, at one port.</param>
    /// <param name="wanted">The address that was asked for; its port may be 0.</param>
    /// <param name="carrier">What stands between a socket and TLS.</param>
    /// <param name="tls">Returns the options of TLS for a remote address.</param>
    /// <param name="times">Deadlines.</param>
    /// <param name="sizes">Limits.</param>
    /// <param name="time">Measures the deadlines.</param>
    public TcpAcceptor(
        IReadOnlyList<Socket> sockets,
        HostAndPort wanted,
        ICarrier carrier,
        Func<IPAddress, Task<SslServerAuthenticationOptions>> tls,
        GossipTimeoutOptions times,
        GossipLimitOptions sizes,
        TimeProvider time)
    {
        (_sockets, _tls, _times, _time) = (sockets, tls, times, time);
        (_carrier, _inbound) = (carrier, new(times, sizes, time));
        Address = (wanted with { Port = ((IPEndPoint)sockets[0].LocalEndPoint!).Port }).ToString();
        _accepting = Task.WhenAll(sockets.Select(socket => Task.Factory.StartNew(
            () => RunAsync(socket),
            CancellationToken.None, TaskCreationOptions.None, _strangers).Unwrap()));
    }

    public string Address { get; }

    public ImmutableArray<LimitStatus> Limits => _inbound.Limiter.Limits;

    public Task<IConnection> AcceptAsync(CancellationToken stop) => _inbound.Ready.TakeAsync(stop);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _sockets.ToList().ForEach(socket => socket.Dispose());
        await _accepting.ConfigureAwait(false);
        await _inbound.Ready.DisposeAsync().ConfigureAwait(false);
    }

    private async Task RunAsync(Socket listening)
    {
        var running = new HashSet<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket = await DescriptorReserve.Peers
                    .TryAcceptAsync(listening, _time, _stop.Token).ConfigureAwait(true);
                if (socket is not null)
                {
                    running.RemoveWhere(t => t.IsCompleted);
                    running.Add(AdmitAsync(socket));
                }

                // While more wait, accepting ends at once: without this all of them are one work
                // item.
                await Task.Yield();
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                break;
            }
        }

        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private async Task AdmitAsync(Socket socket)
    {
        var remote = socket.RemoteEndPoint as IPEndPoint;
        if (remote is null
            || _inbound.Limiter.Enter(remote.Address, socket.Dispose) is not { } accepted)
        {
            socket.Dispose();
            return;
        }

        using var late = new CancellationTokenSource(_times.HandshakeTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, _stop.Token);
        try
        {
            socket.NoDelay = true;
            var carried = await _carrier.AcceptAsync(socket, either.Token).ConfigureAwait(true);
            _inbound.Limiter.Begin(accepted);
            var options = await _tls(remote.Address).ConfigureAwait(true);
            var duplexStream = await TlsHandshake.HandshakeAsync(
                carried,
                remote.ToString(),
                (tls, s) => tls.AuthenticateAsServerAsync(options, s),
                _time,
                either.Token).ConfigureAwait(false);
            await _inbound.AddAsync(accepted, duplexStream).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException
            or SocketException or IOException or ObjectDisposedException)
        {
            // No Gossip node, too slow, closed by the limiter, or this node stops.
            socket.Dispose();
            _inbound.Limiter.Leave(accepted);
        }
    }
}
