namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Byte stream of one connection, and its peer. It is closed once, when nothing is read any more.
/// </summary>
internal sealed record DuplexStream(
    Did Peer,
    string RemoteAddress,
    Stream Input,
    Stream Output,
    Func<ValueTask> CloseAsync)
{
    /// <summary>The stream below the encryption; null if there is none.</summary>
    public CountingStream? Counted { get; init; }

    /// <summary>Asks <see cref="LoopbackUsers"/>; null without a socket.</summary>
    public Func<bool>? HasTrustedUser { get; init; }
}

/// <summary>
/// Connection that carries frames over a byte stream. It ends when the peer sends nothing, or takes
/// nothing, for too long.
/// </summary>
internal sealed class FramedConnection(
    DuplexStream duplexStream,
    GossipTimeoutOptions times,
    GossipLimitOptions sizes,
    TimeProvider time) : IConnection, IProgressConnection
{
    /// <summary>A frame with fewer bytes fits one packet, and has no parts to report.</summary>
    private const int PartBytesMin = 1024;

    /// <summary>Shortest time between two reports, which a fast link would flood.</summary>
    internal static readonly TimeSpan PartInterval = TimeSpan.FromMilliseconds(100);

    private readonly FrameReader _reader = new(sizes.FrameBytesMax);
    private readonly PeerDeadline _silence = new(times.IdleTimeout, time);
    private readonly PeerDeadline _stall = new(times.WriteTimeout, time);
    private string? _receiveEnd;
    private string? _sendEnd;
    private volatile int _disposed;
    private int _frameBytes;
    private int _reportedBytes;
    private long _lastReport;

    public Did Peer => duplexStream.Peer;

    public string RemoteAddress => duplexStream.RemoteAddress;

    public Action<int>? PartReceived { get; set; }

    /// <summary>Whether no other user is known to own the other end on loopback.</summary>
    public bool HasTrustedUser() => duplexStream.HasTrustedUser?.Invoke() != false;

    public void ExtendWriteDeadline() => _stall.Extend();

    public async ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop)
    {
        ThrowIfEnded(_receiveEnd);
        (_frameBytes, _reportedBytes) = (0, 0);
        duplexStream.Counted?.BytesRead ??= CountPart;
        using var _ = _silence.Follow(stop);
        try
        {
            while (await ReadAsync().ConfigureAwait(false) is > 0 and var bytes)
            {
                if (_reader.Advance(bytes) is { } frame)
                {
                    return frame;
                }

                if (duplexStream.Counted is null)
                {
                    CountPart(bytes);
                }
            }

            return _reader.IsBetweenFrames
                ? null
                : throw Gone("the peer disconnected in the middle of a frame");
        }
        catch (Exception e)
        {
            _receiveEnd = "an earlier read failed";
            stop.ThrowIfCancellationRequested();
            throw e as TransportException
                ?? Explain(e, _silence, $"nothing was received for {times.IdleTimeout}");
        }
        finally
        {
            _silence.Stop();
        }
    }

    public async ValueTask SendAsync(IReadOnlyList<OutboundFrame> frames, CancellationToken stop)
    {
        ThrowIfEnded(_sendEnd);
        foreach (var frame in frames)
        {
            if (frame.Length > sizes.FrameBytesMax)
            {
                throw new TransportException(
                    $"A frame of {frame.Length} bytes cannot be sent, because the limit is "
                    + $"{sizes.FrameBytesMax}.");
            }
        }

        using var _ = _stall.Follow(stop);
        try
        {
            await FrameWriter.WriteAsync(frames, WriteAsync).ConfigureAwait(false);
            await duplexStream.Output.FlushAsync(_stall.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Part of a frame may be out: nothing more can be said on this connection.
            _sendEnd = "an earlier frame was sent only in part";
            stop.ThrowIfCancellationRequested();
            throw Explain(e, _stall, $"the peer read nothing for {times.WriteTimeout}");
        }
        finally
        {
            _stall.Stop();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _silence.Dispose();
            _stall.Dispose();
            await Task.WhenAll(_silence.CancelAsync(), _stall.CancelAsync()).ConfigureAwait(false);
            await duplexStream.CloseAsync().ConfigureAwait(false);
        }
    }

    private void CountPart(int bytes)
    {
        _silence.Extend();
        _frameBytes += bytes;
        if (_frameBytes >= PartBytesMin && time.GetElapsedTime(_lastReport) >= PartInterval)
        {
            PartReceived?.Invoke(_frameBytes - _reportedBytes);
            (_reportedBytes, _lastReport) = (_frameBytes, time.GetTimestamp());
        }
    }

    private ValueTask<int> ReadAsync()
    {
        _silence.Start();
        return duplexStream.Input.ReadAsync(_reader.Buffer, _silence.Token);
    }

    private ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        _stall.Start();
        using var _ = CpuProfile.Measure(Stage.Send);
        return bytes.IsEmpty ? default : duplexStream.Output.WriteAsync(bytes, _stall.Token);
    }

    private void ThrowIfEnded(string? end)
    {
        if ((_disposed != 0 ? "this node closed it" : end) is { } why)
        {
            throw Gone(why);
        }
    }

    private TransportException Explain(Exception e, PeerDeadline timer, string late) =>
        Gone(
            timer.IsExpired ? late
                : _disposed != 0 ? "this node closed it"
                : e.Message.TrimEnd('.'),
            e);

    private TransportException Gone(string why, Exception? inner = null) =>
        new($"The connection to {RemoteAddress} was lost: {why}.", inner);
}
