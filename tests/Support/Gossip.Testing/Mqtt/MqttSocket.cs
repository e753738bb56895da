using System.Buffers;
using System.Net.Sockets;

namespace Gossip.Tests;

/// <summary>
/// A TCP connection that carries MQTT packets. Whatever is sent in answer to one read goes out in
/// one write, so that a benchmark measures the server and not its client.
/// </summary>
internal sealed class MqttSocket : IDisposable
{
    private const int BatchBytes = 64 * 1024;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Lock _gate = new();
    private ArrayBufferWriter<byte> _queued = new();
    private ArrayBufferWriter<byte> _writing = new();
    private bool _isWriting;
    private volatile bool _isDispatching;

    public Task ConnectAsync(Uri address) => _socket.ConnectAsync(address.Host, address.Port);

    /// <summary>Queues a packet, given by its first byte and what follows its length.</summary>
    public void Send(int header, ReadOnlySpan<byte> body)
    {
        lock (_gate)
        {
            _queued.Write([(byte)header]);
            var length = body.Length;
            for (; length > 0x7F; length >>= 7)
            {
                _queued.Write([(byte)(length | 0x80)]);
            }

            _queued.Write([(byte)length]);
            _queued.Write(body);
        }

        if (!_isDispatching)
        {
            _ = FlushAsync();
        }
    }

    /// <summary>Passes each packet to the handler, until the connection ends.</summary>
    public async Task ReadAsync(Action<byte, ReadOnlySpan<byte>> handle)
    {
        var buffer = new byte[1024];
        var filled = 0;
        try
        {
            while (await _socket.ReceiveAsync(buffer.AsMemory(filled)) is > 0 and var read)
            {
                filled += read;
                _isDispatching = true;
                var rest = Dispatch(buffer.AsSpan(0, filled), handle);
                _isDispatching = false;
                _ = FlushAsync();
                if (filled == buffer.Length && (filled < BatchBytes || rest.Length == filled))
                {
                    buffer = new byte[2 * filled];
                }

                rest.CopyTo(buffer);
                filled = rest.Length;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The caller treats a broken connection like a closed one.
        }
    }

    /// <summary>Ends the connection in the ordinary way, whereas disposing of it can reset it.
    /// </summary>
    public void Close()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has already ended.
        }
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>Returns the bytes after the last complete packet.</summary>
    private static ReadOnlySpan<byte> Dispatch(
        ReadOnlySpan<byte> bytes, Action<byte, ReadOnlySpan<byte>> handle)
    {
        while (FindBody(bytes) is { } body)
        {
            handle(bytes[0], bytes[body]);
            bytes = bytes[body.End..];
        }

        return bytes;
    }

    private static Range? FindBody(ReadOnlySpan<byte> bytes)
    {
        for (int i = 1, length = 0; i < bytes.Length; i++)
        {
            length |= (bytes[i] & 0x7F) << (7 * (i - 1));
            if (bytes[i] <= 0x7F)
            {
                return i + length < bytes.Length ? new Range(i + 1, i + 1 + length) : null;
            }
        }

        return null;
    }

    private async Task FlushAsync()
    {
        try
        {
            while (TryBeginWrite())
            {
                for (var rest = _writing.WrittenMemory; !rest.IsEmpty;)
                {
                    var sent = await _socket.SendAsync(rest);
                    rest = rest[sent..];
                }

                _writing.ResetWrittenCount();
                Volatile.Write(ref _isWriting, false);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            _socket.Dispose();
        }
    }

    private bool TryBeginWrite()
    {
        lock (_gate)
        {
            if (_isWriting || _queued.WrittenCount == 0)
            {
                return false;
            }

            (_queued, _writing) = (_writing, _queued);
            _isWriting = true;
            return true;
        }
    }
}
