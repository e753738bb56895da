using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Actors.Network.Transport;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Gossip.Host.Server;

/// <summary>
/// Hands a connection to Kestrel only when its first request has arrived, because Kestrel's own
/// limits let stalled clients lock out every caller, and 5,000 of them in Kestrel take about 200
/// MiB and slow the node's deliveries several times (the siege slow-http measures this).
/// </summary>
internal sealed class ApiConnectionListener(
    Socket listener, SocketConnectionContextFactory connections, ApiSettings settings,
    Connections places, ApiRefusals refusals, TimeProvider time) : IConnectionListener
{
    /// <summary>
    /// Connections handled in a row before other work runs: a thousand that arrive at once delay
    /// each other, but no request.
    /// </summary>
    private const int PerTurn = 8;

    /// <summary>Length of the accept queue: a quarter of a second of the worst flood.</summary>
    private const int Backlog = 1024;

    private readonly FirstRequestWaiter _firstRequests = new(settings, refusals, time);
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<(Socket Socket, Connections.Open Open)> _ready =
        Channel.CreateBounded<(Socket, Connections.Open)>(settings.OpenMax);
    private int _taken;

    public EndPoint EndPoint { get; } = listener.LocalEndPoint!;

    /// <exception cref="AddressInUseException">The address is in use.</exception>
    public static ApiConnectionListener Open(
        EndPoint endPoint, SocketConnectionContextFactory connections, ApiSettings settings,
        Connections places, ApiRefusals refusals, TimeProvider time)
    {
        Socket socket;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(e.Message, e);
        }

        socket.Listen(Backlog);
        var door = new ApiConnectionListener(socket, connections, settings, places, refusals, time);
        var strangers = new ConcurrentExclusiveSchedulerPair(
            TaskScheduler.Default, maxConcurrencyLevel: 1, maxItemsPerTask: PerTurn);
        _ = Task.Factory.StartNew(
            door.RunAsync, CancellationToken.None, TaskCreationOptions.None,
            strangers.ExclusiveScheduler);
        return door;
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken stop = default)
    {
        if (++_taken % PerTurn == 0)
        {
            await Task.Yield();
        }

        while (await _ready.Reader.WaitToReadAsync(stop))
        {
            while (_ready.Reader.TryRead(out var next))
            {
                if (TryConnect(next.Socket, next.Open) is { } connection)
                {
                    return connection;
                }

                next.Socket.Dispose();
                next.Open.Leave();
            }
        }

        return null;
    }

    public async ValueTask UnbindAsync(CancellationToken stop = default)
    {
        await _stop.CancelAsync();
        listener.Dispose();
        _ready.Writer.TryComplete();
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        while (_ready.Reader.TryRead(out var unclaimed))
        {
            unclaimed.Socket.Dispose();
        }

        connections.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var socket =
                    await DescriptorReserve.Http.TryAcceptAsync(listener, time, _stop.Token);
                if (socket is not null)
                {
                    _ = HoldAsync(socket);
                }

                // While more connections wait, accepting completes at once: yield, so that other
                // work runs.
                await Task.Yield();
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                break;
            }
        }
    }

    /// <summary>Holds a connection until it has sent a request, and ends it otherwise.</summary>
    private async Task HoldAsync(Socket socket)
    {
        Connections.Open? open = null;
        try
        {
            open = places.Enter((socket.RemoteEndPoint as IPEndPoint)?.Address, socket.Dispose);
            if (open is not null
                && await _firstRequests.WaitAsync(socket, open, _stop.Token))
            {
                socket.NoDelay = true;
                if (_ready.Writer.TryWrite((socket, open)))
                {
                    return;
                }

                refusals.Count(ApiLimit.Connections);
            }
        }
        catch (Exception e) when (
            e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The connection closed or was evicted, or the API stops.
        }

        socket.Dispose();
        open?.Leave();
    }

    /// <summary>Creates Kestrel's connection; null when closed or over the limit.</summary>
    private ConnectionContext? TryConnect(Socket socket, Connections.Open open)
    {
        // Only a later call of this method evicts this connection: by then the variable is set.
        ConnectionContext? connection = null;
        if (!open.TryAsk(() => SendAway(connection!)))
        {
            return null;
        }

        try
        {
            connection = connections.Create(socket);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }

        connection.Features.Set<IEvictableConnection>(open);
        connection.ConnectionClosed.UnsafeRegister(
            static open => ((Connections.Open)open!).Leave(), open);
        return connection;
    }

    /// <summary>Aborts an evicted connection, on another thread than the accepting one.</summary>
    private static void SendAway(ConnectionContext connection) =>
        ThreadPool.UnsafeQueueUserWorkItem(
            static connection => connection.Abort(
                new ConnectionAbortedException(
                    "The connection was closed to make room for another one.")),
            connection, preferLocal: false);
}
