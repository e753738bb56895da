using System.Net.WebSockets;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// A WebSocket as a stream whose reads can be cancelled. With .NET's own that aborts the
/// connection, and the reset overtakes what was written last: a goodbye.
/// </summary>
internal sealed class WebSocketBytes(WebSocket socket) : SequentialStream
{
    /// <summary>Holds a TLS record.</summary>
    private readonly byte[] _buffer = new byte[17 * 1024];

    private Task<WebSocketReceiveResult>? _receiving;
    private Memory<byte> _unread;
    private bool _isAtEnd;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty && !_isAtEnd)
        {
            _receiving ??= socket.ReceiveAsync(_buffer, CancellationToken.None);
            var received = await _receiving.WaitAsync(cancellationToken).ConfigureAwait(false);
            (_receiving, _unread) = (null, _buffer.AsMemory(0, received.Count));
            _isAtEnd = received.MessageType == WebSocketMessageType.Close;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        socket.SendAsync(buffer, WebSocketMessageType.Binary, true, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        socket.Dispose();
        base.Dispose(disposing);
    }
}
