using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Actors.Api.Packages;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Gossip.Mqtt.Transport;

/// <summary>Gives Kestrel a <see cref="SocketConnection"/> for each client of a port.</summary>
internal sealed class SocketAcceptor(Socket socket, TimeProvider time) : IConnectionListener
{
    /// <summary>All clients of a failed node arrive at once.</summary>
    private const int Backlog = 4096;

    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    public async ValueTask<ConnectionContext?> AcceptAsync(
        CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket? client = null;
            try
            {
                client = await MqttDescriptors.TryAcceptAsync(socket, time, cancellationToken)
                    .ConfigureAwait(false);
                if (client is not null)
                {
                    client.NoDelay = true;
                    return new SocketConnection(client);
                }
            }
            catch (ObjectDisposedException)
            {
                return null;
            }
            catch (SocketException)
            {
                // The client has reset its connection while it was waiting.
                client?.Dispose();
            }
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        socket.Dispose();
        return default;
    }

    internal sealed class Factory(TimeProvider time) : IConnectionListenerFactory
    {
        private readonly ConcurrentQueue<Socket> _sockets = new();

        /// <summary>Kestrel closes its ports only together with their connections.</summary>
        public void ClosePorts()
        {
            foreach (var socket in _sockets)
            {
                socket.Dispose();
            }
        }

        public ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen(Backlog);
            var acceptor = new SocketAcceptor(socket, time);
            _sockets.Enqueue(socket);
            return new(acceptor);
        }
    }
}
