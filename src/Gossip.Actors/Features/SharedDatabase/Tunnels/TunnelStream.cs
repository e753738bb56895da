using System.Threading.Channels;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>
/// One end of a tunnel through the database: a stream of bytes with a window. Like a socket, it has
/// one reader and one writer at a time, and breaks if a packet is lost.
/// </summary>
internal sealed class TunnelStream(TunnelExchange exchange, long peer, long id) : SequentialStream
{
    /// <summary>
    /// The bytes that may be unread. They fit into the socket of a frozen instance, so that the
    /// server can pass them and shorten its queue, and they allow 25 MB/s at a round trip of 5 ms.
    /// </summary>
    public const int WindowBytes = 128 * 1024;

    private readonly Lock _gate = new();
    private readonly Pulse _room = new();
    private readonly Channel<ReadOnlyMemory<byte>> _input =
        Channel.CreateUnbounded<ReadOnlyMemory<byte>>(new() { SingleReader = true });

    private readonly TaskCompletionSource _answered =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ReadOnlyMemory<byte> _unread;
    private string? _failure;

    /// <summary>The next packet numbers.</summary>
    private (long Sent, long Received) _numbers;

    /// <summary>The total costs of what this end has written, and of what the peer has read.
    /// </summary>
    private (long Written, long Consumed) _outgoing;

    /// <summary>The total costs of what has arrived, was read, and was reported as read.</summary>
    private (long Arrived, long Consumed, long Reported) _incoming;

    public long Peer => peer;

    public long Id => id;

    /// <summary>Completes when the peer has accepted the tunnel, or it has broken.</summary>
    public Task Answered => _answered.Task;

    /// <summary>Why the tunnel has broken; null while it works.</summary>
    public string? Failure => Volatile.Read(ref _failure);

    public override bool CanWrite => true;

    /// <summary>Tells the dialing side that the tunnel exists.</summary>
    public void Accept() => SendControl(TunnelPacketKind.Data);

    public Task EndWritingAsync(CancellationToken _)
    {
        SendControl(TunnelPacketKind.End);
        return Task.CompletedTask;
    }

    /// <summary>Takes a packet of data or an end. One thread at a time calls it.</summary>
    public void Receive(TunnelPacket packet)
    {
        if (packet.Number < _numbers.Received)
        {
            return;
        }

        bool isValid;
        lock (_gate)
        {
            _incoming.Arrived += packet.Cost;
            isValid = packet.Number == _numbers.Received++
                && _incoming.Arrived - _incoming.Consumed <= WindowBytes
                && packet.Consumed >= 0 && packet.Consumed <= _outgoing.Written;
            _outgoing.Consumed = isValid ? packet.Consumed : _outgoing.Consumed;
        }

        if (!isValid)
        {
            Break("a packet was lost or forged", tellsPeer: true);
            return;
        }

        if (packet.Kind == TunnelPacketKind.End)
        {
            _input.Writer.TryComplete();
        }
        else if (!packet.Data.IsEmpty)
        {
            _input.Writer.TryWrite(packet.Data);
        }

        _answered.TrySetResult();
        _room.Beat();
    }

    /// <summary>Fails writes at once, and reads after the bytes that have arrived.</summary>
    public void Break(string reason, bool tellsPeer)
    {
        if (Interlocked.CompareExchange(ref _failure, reason, null) is null)
        {
            exchange.Remove(this, tellsPeer);
            _input.Writer.TryComplete(new IOException(reason));
            _answered.TrySetResult();
            _room.Beat();
        }
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty)
        {
            if (!await _input.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
            {
                return 0;
            }

            _input.Reader.TryRead(out _unread);
            Consume(TunnelPacket.CostOf(_unread.Length));
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var part = buffer[..Math.Min(buffer.Length, TunnelPacket.DataBytesMax)];
            var change = _room.Next;
            if (TrySend(part))
            {
                buffer = buffer[part.Length..];
            }
            else
            {
                await change.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The base class would run an empty flush in the thread pool.</summary>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        Break("this node closed it", tellsPeer: true);
        base.Dispose(disposing);
    }

    private bool TrySend(ReadOnlyMemory<byte> data)
    {
        lock (_gate)
        {
            if (Failure is { } reason)
            {
                throw new IOException(reason);
            }

            var written = _outgoing.Written + TunnelPacket.CostOf(data.Length);
            if (written - _outgoing.Consumed > WindowBytes)
            {
                return false;
            }

            _outgoing.Written = written;
            Send(TunnelPacketKind.Data, data);
            return true;
        }
    }

    /// <summary>Every packet reports the room, so one of its own is rarely needed.</summary>
    private void Consume(int cost)
    {
        lock (_gate)
        {
            _incoming.Consumed += cost;
            if (_incoming.Consumed - _incoming.Reported >= WindowBytes / 4)
            {
                Send(TunnelPacketKind.Data, default);
            }
        }
    }

    private void SendControl(TunnelPacketKind kind)
    {
        lock (_gate)
        {
            Send(kind, default);
        }
    }

    private void Send(TunnelPacketKind kind, ReadOnlyMemory<byte> data)
    {
        _incoming.Reported = _incoming.Consumed;
        exchange.Send(peer, new(kind, exchange.Instance, id)
        {
            Number = _numbers.Sent++,
            Consumed = _incoming.Consumed,
            Data = data,
        });
    }
}
