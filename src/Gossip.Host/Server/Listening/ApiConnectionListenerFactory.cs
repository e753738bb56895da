using System.Net;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Gossip.Host.Server;

/// <summary>Makes Kestrel listen through <see cref="ApiConnectionListener"/>.</summary>
internal sealed class ApiConnectionListenerFactory(
    ApiSettings settings, Connections places, ApiRefusals refusals, ILoggerFactory logs,
    TimeProvider time) : IConnectionListenerFactory
{
    /// <summary>Number of I/O queues; each can keep a core busy during a flood.</summary>
    private static readonly int IoQueues = Math.Max(1, Environment.ProcessorCount / 4);

    public ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var connections = new SocketConnectionContextFactory(
            new() { IOQueueCount = IoQueues }, logs.CreateLogger("Gossip.Host.Api.Sockets"));
        return ValueTask.FromResult<IConnectionListener>(ApiConnectionListener.Open(
            endpoint, connections, settings, places, refusals, time));
    }
}
