using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Transport;
using Gossip.AspNetCore.Api;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Gossip.Host.Server;

/// <summary>
/// Accepts connections for Kestrel, whose own listener keeps accepting until the process has no
/// file descriptor left for its store.
/// </summary>
internal sealed class ApiConnectionListener(
    Socket listener, SocketConnectionContextFactory contexts, Connections places, TimeProvider time)
    : IConnectionListener
{
    private const int Backlog = 1024;

    public EndPoint EndPoint { get; } = listener.LocalEndPoint!;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken stop = default)
    {
        try
        {
            while (true)
            {
                if (await DescriptorReserve.Http.TryAcceptAsync(listener, time, stop) is { } socket
                    && TryConnect(socket) is { } connection)
                {
                    return connection;
                }
            }
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    public ValueTask UnbindAsync(CancellationToken stop = default)
    {
        listener.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        contexts.Dispose();
        return UnbindAsync();
    }

    /// <summary>Returns null if the connection has closed, or is over a limit.</summary>
    private ConnectionContext? TryConnect(Socket socket)
    {
        ConnectionContext? connection = null;
        Connections.Open? open = null;
        try
        {
            // Only a later connection evicts this one, and by then the variable is set.
            open = places.Enter(
                (socket.RemoteEndPoint as IPEndPoint)?.Address, () => connection!.Abort());
            if (open is not null)
            {
                socket.NoDelay = true;
                connection = contexts.Create(socket);
                connection.Features.Set(open);
                connection.Features.Set<IEvictableConnection>(open);
                connection.ConnectionClosed.UnsafeRegister(_ => open.Leave(), null);
                return connection;
            }
        }
        catch (SocketException)
        {
            open?.Leave();
        }

        socket.Dispose();
        return null;
    }

    public sealed class Factory(Connections places, ILoggerFactory logs, TimeProvider time)
        : IConnectionListenerFactory
    {
        /// <summary>Number of I/O queues; each can keep a core busy during a flood.</summary>
        private static readonly int IoQueues = Math.Max(1, Environment.ProcessorCount / 4);

        public ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            Socket socket;
            try
            {
                socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                throw new AddressInUseException(e.Message, e);
            }

            socket.Listen(Backlog);
            var contexts = new SocketConnectionContextFactory(
                new() { IOQueueCount = IoQueues }, logs.CreateLogger("Gossip.Host.Api.Sockets"));
            return new(new ApiConnectionListener(socket, contexts, places, time));
        }
    }
}
