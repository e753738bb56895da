using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Mqtt.Transport;

/// <summary>Turns a WebSocket request on any path into a <see cref="ClientLink"/>.</summary>
internal sealed class WebSocketEndpoint(Func<ClientLink, Task> serve, TimeProvider time)
{
    /// <summary>Clients of MQTT 3.1 ask for the second one.</summary>
    private static readonly string[] SubProtocols = ["mqtt", "mqttv3.1"];

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    public async Task HandleAsync(HttpContext http)
    {
        if (!http.WebSockets.IsWebSocketRequest
            || Array.Find(SubProtocols, http.WebSockets.WebSocketRequestedProtocols.Contains)
                is not { } subProtocol)
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            await http.Response.WriteAsync("Open a WebSocket with the subprotocol mqtt.\n")
                .ConfigureAwait(false);
            return;
        }

        using var socket =
            await http.WebSockets.AcceptWebSocketAsync(subProtocol).ConfigureAwait(false);
        using var closing = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);

        // Canceling a read would abort the WebSocket before DISCONNECT is sent, hence the pipe.
        var input = new Pipe(SocketConnection.Inline);
        var receiving = ReceiveAsync(socket, input.Writer, closing.Token);
        var output = new Pipe(SocketConnection.Inline);
        var sending = SendAsync(socket, output.Reader, closing.Token);
        var client = http.Connection;
        await serve(new(input.Reader, output.Writer)
        {
            LocalEndPoint = new IPEndPoint(client.LocalIpAddress!, client.LocalPort),
            RemoteEndPoint = new IPEndPoint(client.RemoteIpAddress!, client.RemotePort),
            Certificate = client.ClientCertificate,
            Presented = http.Features.Get<PresentedCertificates>(),
            Address = http.Features.GetRequiredFeature<ListenAddress>(),
            Origin = IsFromDevice(http) ? null : (string?)http.Request.Headers.Origin,
            Arrivals = new Arrivals(http.Features.GetRequiredFeature<IArrivals>(), receiving),
            Ticket = http.Features.Get<PendingConnections.Ticket>(),
        }).ConfigureAwait(false);

#pragma warning disable RS0030 // The source was created with the node's clock.
        closing.CancelAfter(CloseTimeout);
#pragma warning restore RS0030
        await input.Reader.CompleteAsync().ConfigureAwait(false);
        await output.Writer.CompleteAsync().ConfigureAwait(false);
        await Task.WhenAll(receiving, sending)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Libraries such as Paho send the listener's own address as the origin. No web page has that
    /// origin, because the listener serves none, and TLS keeps others from using its name.
    /// </summary>
    private static bool IsFromDevice(HttpContext http) =>
        http.Features.GetRequiredFeature<ListenAddress>().HasTls
        && string.Equals(
            http.Request.Headers.Origin, $"https://{http.Request.Headers.Host}",
            StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// A failure ends only the output, because a client that has closed can have unread packets.
    /// </summary>
    private static async Task SendAsync(WebSocket socket, PipeReader output, CancellationToken stop)
    {
        try
        {
            for (var hasMore = true; hasMore;)
            {
                var read = await output.ReadAsync(stop).ConfigureAwait(false);
                foreach (var bytes in read.Buffer)
                {
                    await SendIfAnyAsync(socket, bytes, stop).ConfigureAwait(false);
                }

                output.AdvanceTo(read.Buffer.End);
                hasMore = !read.IsCompleted;
            }

            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, stop)
                .ConfigureAwait(false);
        }
        finally
        {
            await output.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static ValueTask SendIfAnyAsync(
        WebSocket socket, ReadOnlyMemory<byte> bytes, CancellationToken stop) => bytes.IsEmpty
        ? default
        : socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, stop);

    private static async Task ReceiveAsync(
        WebSocket socket, PipeWriter input, CancellationToken stop)
    {
        try
        {
            while (await socket.ReceiveAsync(input.GetMemory(), stop).ConfigureAwait(false)
                is { MessageType: WebSocketMessageType.Binary } received)
            {
                input.Advance(received.Count);
                if ((await input.FlushAsync(stop).ConfigureAwait(false)).IsCompleted)
                {
                    return;
                }
            }
        }
        finally
        {
            await input.CompleteAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A browser that has closed its WebSocket keeps TCP open until it gets the reply.
    /// </summary>
    private sealed class Arrivals(IArrivals socket, Task receiving) : IArrivals
    {
        public bool HasEnded => socket.HasEnded || receiving.IsCompleted;

        public bool HasBegun => socket.HasBegun;

        public bool HasUnread => socket.HasUnread;
    }
}
