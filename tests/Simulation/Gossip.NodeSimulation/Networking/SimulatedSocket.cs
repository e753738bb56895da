using System.Threading.Channels;

namespace Gossip.NodeSimulation;

/// <summary>One end of a connection. Its buffers have no limit, so a write never waits.</summary>
internal sealed class SimulatedSocket(Hardware machine, Route route, string remoteAddress) : Stream
{
    private readonly Channel<byte[]> _received = Channel.CreateUnbounded<byte[]>();
    private ReadOnlyMemory<byte> _unread;
    private SimulatedProcess? _owner;
    private bool _isClosed;
    private bool _isReset;

    public Hardware Machine => machine;

    public string RemoteAddress => remoteAddress;

    public SimulatedSocket Peer { get; set; } = null!;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public void AssignTo(SimulatedProcess owner)
    {
        _owner = owner;
        owner.Exited += Dispose;
    }

    public void SendReset() => Send(Peer.ReceiveReset);

    public void ReceiveReset()
    {
        _isReset = true;
        ReceiveEnd();
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty)
        {
            if (!await _received.Reader.WaitToReadAsync(cancellationToken))
            {
                ThrowIfBroken();
                return 0;
            }

            _received.Reader.TryRead(out var packet);
            _unread = packet;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        ThrowIfBroken();
        var packet = buffer.ToArray();
        Send(() => Peer.Receive(packet));
    }

    public override void Write(byte[] buffer, int offset, int count) =>
        Write(buffer.AsSpan(offset, count));

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            Send(Peer.ReceiveEnd);
            ReceiveEnd();
        }

        base.Dispose(disposing);
    }

    /// <summary>A machine forgets the packets that it has not delivered when it loses power.
    /// </summary>
    private void Send(Action arrive)
    {
        var boot = machine.Reboots;
        if (machine.HasPower)
        {
            route.Send(() => (machine.Reboots == boot ? arrive : null)?.Invoke());
        }
    }

    private void Receive(byte[] packet)
    {
        if (_owner is null || _isClosed || _isReset)
        {
            SendReset();
        }
        else
        {
            _owner.Post(() => _received.Writer.TryWrite(packet));
        }
    }

    private void ReceiveEnd() => _owner?.Post(() => _received.Writer.TryComplete());

    private void ThrowIfBroken()
    {
        if (_isClosed || _isReset)
        {
            throw new IOException(_isClosed ? "The socket is closed." : "Connection reset.");
        }
    }
}
