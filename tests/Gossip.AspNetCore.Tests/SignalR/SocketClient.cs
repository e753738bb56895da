using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>What a hub method does after it has sent rows to its caller.</summary>
public enum ExportEnding
{
    Return,
    ReturnWithoutAwaiting,
    Abort,
}

/// <summary>
/// A plain WebSocket that reads only when a test says so. Unlike SignalR's client, it shows the
/// order of messages and results.
/// </summary>
internal sealed class SocketClient : IDisposable
{
    private const byte Separator = 0x1E;

    private readonly ClientWebSocket _socket = new();
    private readonly byte[] _buffer = new byte[64 << 10];
    private Memory<byte> _unread;

    public string Id { get; private set; } = "";

    public static async Task<SocketClient> ConnectAsync(string url)
    {
        var client = new SocketClient();
        await client._socket.ConnectAsync(new UriBuilder(url) { Scheme = "ws" }.Uri, default);
        await client.SendAsync(new { protocol = "json", version = 1 });
        await client.ReadAsync();
        await client.InvokeAsync("GetId");
        JsonElement id;
        while (!(await client.ReadAsync()).TryGetProperty("result", out id))
        {
            // A broadcast can arrive before the result.
        }

        client.Id = id.GetString()!;
        return client;
    }

    /// <summary>Returns the number of rows that arrive before the result or the close.</summary>
    public async Task<int> ExportAsync(int count, int size, ExportEnding ending)
    {
        await InvokeAsync("Export", count, size, ending);
        return await CountRowsAsync(int.MaxValue);
    }

    /// <inheritdoc cref="ExportAsync"/>
    public async Task<int> BroadcastAsync(int count, int size, ExportEnding ending)
    {
        await InvokeAsync("Broadcast", count, size, ending);
        return await CountRowsAsync(int.MaxValue);
    }

    /// <summary>Reads so many rows, or those up to a result or a close.</summary>
    public async Task<int> CountRowsAsync(int rowsMax)
    {
        var rows = 0;
        while (rows < rowsMax && await ReadAsync() is var message
            && message.GetProperty("type").GetInt32() is HubProtocolConstants.PingMessageType
                or HubProtocolConstants.InvocationMessageType)
        {
            var isRow = message.TryGetProperty("target", out var name) && name.ValueEquals("Row");
            rows += isRow ? 1 : 0;
        }

        return rows;
    }

    public void Dispose() => _socket.Dispose();

    private Task InvokeAsync(string target, params object[] arguments) =>
        SendAsync(new { type = 1, invocationId = target, target, arguments });

    private Task SendAsync(object message) => _socket.SendAsync(
        Encoding.UTF8.GetBytes(JsonSerializer.Serialize(message) + (char)Separator),
        WebSocketMessageType.Text, endOfMessage: true, default);

    private async Task<JsonElement> ReadAsync()
    {
        using var message = new MemoryStream();
        int end;
        while ((end = _unread.Span.IndexOf(Separator)) < 0)
        {
            message.Write(_unread.Span);
            var read = await _socket.ReceiveAsync(_buffer, default).WaitAsync(HubClient.Deadline);
            if (read.MessageType == WebSocketMessageType.Close)
            {
                return JsonSerializer.SerializeToElement(
                    new { type = HubProtocolConstants.CloseMessageType });
            }

            _unread = _buffer.AsMemory(0, read.Count);
        }

        message.Write(_unread.Span[..end]);
        _unread = _unread[(end + 1)..];
        return JsonElement.Parse(message.ToArray());
    }
}
