using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// The server's side of a WebSocket's opening (RFC 6455, 4.2). By hand: a web server would bring
/// ASP.NET Core into every application, and accept connections beside the node's limits.
/// </summary>
internal static class WebSocketUpgrade
{
    /// <summary>Longest head of a request: what nginx passes on in one buffer.</summary>
    public const int HeadBytesMax = 8 * 1024;

    /// <summary>The only version; a refusal names it (RFC 6455, 4.4).</summary>
    private const string Version = "13";

    private const string Salt = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <exception cref="TransportException">It is no node that opens a WebSocket.</exception>
    public static async Task AnswerAsync(Socket socket, CancellationToken stop)
    {
        var key = KeyIn(await ReadHeadAsync(socket, stop).ConfigureAwait(true));
        var answer = key is null
            ? "400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n"
                + $"Sec-WebSocket-Version: {Version}"
            : "101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + $"Sec-WebSocket-Accept: {Accepting(key)}";
        await socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {answer}\r\n\r\n"), stop)
            .ConfigureAwait(true);
        _ = key ?? throw new TransportException(
            "The request is not a WebSocket upgrade from a node.");
    }

    /// <summary>
    /// Null for other requests, and for those with an origin: any page in a browser can open a
    /// WebSocket to loopback or into the LAN, and would read and write public topics there.
    /// </summary>
    private static string? KeyIn(string head)
    {
        var fields = head.Split("\r\n").Skip(1).Select(line => line.Split(':', 2))
            .ToLookup(f => f[0], f => f[^1].Trim(), StringComparer.OrdinalIgnoreCase);
        return fields["Upgrade"].Contains("websocket", StringComparer.OrdinalIgnoreCase)
            && fields["Sec-WebSocket-Version"].Contains(Version) && !fields.Contains("Origin")
                ? fields["Sec-WebSocket-Key"].FirstOrDefault()
                : null;
    }

    /// <summary>A client sends nothing after its request until it is answered.</summary>
    private static async Task<string> ReadHeadAsync(Socket socket, CancellationToken stop)
    {
        var (head, length) = (new byte[HeadBytesMax], 0);
        while (!head.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
        {
            var read = await socket.ReceiveAsync(head.AsMemory(length), stop).ConfigureAwait(true);
            length += read;
            if (read == 0 || length == head.Length || head[0] != 'G')
            {
                throw new TransportException("The client did not send an HTTP GET request.");
            }
        }

        return Encoding.Latin1.GetString(head, 0, length);
    }

#pragma warning disable CA5350 // The RFC prescribes it, and it protects nothing.
    private static string Accepting(string key) =>
        Convert.ToBase64String(SHA1.HashData(Encoding.Latin1.GetBytes(key + Salt)));
#pragma warning restore CA5350
}
