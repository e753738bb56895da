using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Gossip.Mqtt.Transport;

/// <summary>A TCP connection whose reader gets every byte that has arrived.</summary>
/// <remarks>
/// Kestrel's own connection discards buffered input after a reset or a failed write. A client that
/// closes with unread data causes a reset, and would lose its last messages and its DISCONNECT.
/// </remarks>
internal sealed class SocketConnection : DefaultConnectionContext, IArrivals
{
    private const int BufferBytesMax = 64 * 1024;
    private const int ReceiveBytesMin = 2048;

    /// <summary>Sockets already complete on the thread pool, so another hop would add latency.
    /// </summary>
    public static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: BufferBytesMax, resumeWriterThreshold: BufferBytesMax / 2,
        useSynchronizationContext: false);

    private readonly Socket _socket;
    private readonly Pipe _input = new(Inline);
    private readonly Pipe _output = new(Inline);

    // It has no timer and is never disposed, so a late cancellation is harmless.
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _transfers;
    private volatile bool _isReceiving;

    public SocketConnection(Socket socket)
    {
        _socket = socket;
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        Transport = new Duplex(_input.Reader, _output.Writer);
        ConnectionClosed = _closed.Token;
        Features.Set<IArrivals>(this);
        _transfers = Task.WhenAll(ReceiveAsync(), SendAsync());
    }

    public bool HasEnded => _closed.IsCancellationRequested;

    public bool HasBegun { get; private set; }

    public bool HasUnread
    {
        get
        {
            try
            {
                // In this order, bytes that move from the socket to the pipe cannot be missed.
                return _socket.Available > 0 || _isReceiving;
            }
            catch (Exception e) when (IsClosure(e))
            {
                return false;
            }
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        CloseSocket();

        // The caller may hold a lock, and the pipes continue on the canceling thread.
        ThreadPool.UnsafeQueueUserWorkItem(
            static self =>
            {
                self._input.Writer.CancelPendingFlush();
                self._output.Reader.CancelPendingRead();
            },
            this, preferLocal: false);
    }

    public override async ValueTask DisposeAsync()
    {
        await _input.Reader.CompleteAsync().ConfigureAwait(false);
        await _output.Writer.CompleteAsync().ConfigureAwait(false);
        CloseSocket();
        await _transfers.ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private static bool IsClosure(Exception error) =>
        error is SocketException or ObjectDisposedException;

    private static List<ArraySegment<byte>> SegmentsOf(ReadOnlySequence<byte> bytes)
    {
        List<ArraySegment<byte>> segments = [];
        foreach (var memory in bytes)
        {
            segments.Add(MemoryMarshal.TryGetArray(memory, out var own) ? own : memory.ToArray());
        }

        return segments;
    }

    private async Task ReceiveAsync()
    {
        try
        {
            for (var isWanted = true; isWanted;)
            {
                // An idle connection holds no buffer.
                await WaitForInputAsync().ConfigureAwait(false);
                _isReceiving = true;
                var buffer = _input.Writer.GetMemory(ReceiveBytesMin);
                var count = await _socket.ReceiveAsync(buffer).ConfigureAwait(false);
                _input.Writer.Advance(count);
                HasBegun |= count > 0;
                isWanted = count > 0 && await _input.Writer.FlushAsync().ConfigureAwait(false)
                    is { IsCompleted: false, IsCanceled: false };
                _isReceiving = false;
            }
        }
        catch (Exception e) when (IsClosure(e))
        {
            // The reader sees the end after the bytes that it has not read yet.
        }

        _isReceiving = false;
        _ = _closed.CancelAsync();
        await _input.Writer.CompleteAsync().ConfigureAwait(false);
    }

    private async ValueTask WaitForInputAsync()
    {
        try
        {
            await _socket.ReceiveAsync(Memory<byte>.Empty).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // Bytes from before a reset may still be readable, which the next read shows.
        }
    }

    private async Task SendAsync()
    {
        try
        {
            for (var hasMore = true; hasMore;)
            {
                var read = await _output.Reader.ReadAsync().ConfigureAwait(false);
                var bytes = read.Buffer;
                if (!bytes.IsEmpty)
                {
                    _ = bytes.IsSingleSegment
                        ? await _socket.SendAsync(bytes.First).ConfigureAwait(false)
                        : await _socket.SendAsync(SegmentsOf(bytes)).ConfigureAwait(false);
                }

                _output.Reader.AdvanceTo(bytes.End);
                hasMore = read is { IsCompleted: false, IsCanceled: false };
            }

            CloseSocket();
        }
        catch (Exception e) when (IsClosure(e))
        {
            // The socket stays open, because it can still have input.
        }

        await _output.Reader.CompleteAsync().ConfigureAwait(false);
    }

    private void CloseSocket()
    {
        try
        {
            // Without this, closing a socket with a pending read would reset the connection.
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (IsClosure(e))
        {
            // The connection has already ended.
        }

        _socket.Dispose();
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
