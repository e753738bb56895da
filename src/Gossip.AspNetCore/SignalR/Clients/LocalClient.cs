using System.Buffers;
using System.Runtime.CompilerServices;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;
using Microsoft.AspNetCore.Connections.Abstractions;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// A connection to this instance. It gets its messages in order, and is closed if too much is
/// waiting for it. Thread-safe.
/// </summary>
/// <remarks>
/// The methods that run for each recipient of a broadcast are optimized from their first call,
/// because a busy instance would run them unoptimized for a long time.
/// </remarks>
internal sealed class LocalClient(
    HubConnectionContext connection, TimeSpan connectedAt, long bufferBytes, ILogger logger)
{
    /// <summary>
    /// So many broadcasts wait in the connection itself. There they keep their order with the
    /// results of hub methods, but each costs some hundred bytes and its own write to the socket.
    /// </summary>
    private const int OpenWritesMax = 32;

    /// <summary>A shorter pause would not be worth a timer, or a message to its sender.</summary>
    private const int PauseBytesMin = 64 << 10;

    /// <summary>A client that reads nothing during the pauses for so many bytes gets no more.
    /// </summary>
    private const int UnusedPauseBytesMax = 3 << 20;

    /// <summary>A connection's own buffer holds so much by default.</summary>
    private const int JoinedBytesMax = 64 << 10;

    /// <summary>With the message that exceeds this, a batch usually still fits into one write.
    /// </summary>
    private const int BatchBytesMax = 56 << 10;

    /// <summary>The queue keeps its capacity, which tiny messages would make large.</summary>
    private const int BatchMessagesMax = 256;

#pragma warning disable CA2252 // The feature is a preview, but only its presence matters here.
    /// <summary>With stateful reconnects, SignalR numbers each write as one message.</summary>
    private readonly bool _mayJoin = connection.Features.Get<IStatefulReconnectFeature>() is null;
#pragma warning restore CA2252

    private readonly Lock _gate = new();
    private readonly Queue<PendingWrite> _waiting = new();
    private readonly Queue<(long Count, TaskCompletionSource Reached)> _watchers = new();
    private Task _lastDirectWrite = Task.CompletedTask;
    private long _queuedCount;
    private long _writtenCount;
    private long _waitingBytes;
    private int _nextPauseBytes;
    private long _unusedPauseBytes;
    private int _openWrites;
    private bool _isBatchScheduled;
    private bool _isLate;
    private bool _isClosed;

    public string Id { get; } = connection.ConnectionId;

    public string? UserId { get; } = connection.UserIdentifier;

    public IHubProtocol Protocol { get; } = connection.Protocol;

    public TimeSpan ConnectedAt => connectedAt;

    public bool IsKeepingUp => !_isClosed && Volatile.Read(ref _waitingBytes) <= bufferBytes / 2;

    public CancellationToken Aborted => connection.ConnectionAborted;

    /// <summary>The number of messages that it has been sent.</summary>
    public long QueuedCount => Volatile.Read(ref _queuedCount);

    public bool CanCloseGracefully =>
        connection.Features.Get<IConnectionLifetimeNotificationFeature>() is not null
        && Transport is not null;

    /// <summary>Its groups. The lock of its <see cref="LocalHub"/> guards them.</summary>
    public HashSet<string> Groups { get; } = [];

    private IConnectionLifetimeFeature? Transport =>
        connection.Features.Get<IConnectionLifetimeFeature>();

    /// <summary>Queues a message without waiting. A failure affects only this client.</summary>
    /// <param name="message">The message.</param>
    /// <param name="batches">If it is given, it may write the message with later ones.</param>
    public ClientPace Send(HubPayload message, BatchWriter? batches = null) =>
        Send(message, written: null, batches);

    /// <summary>
    /// Sends a message that is only for this client. The task completes when the connection has
    /// written it or has ended, so neither a hub method's result nor a close overtakes it.
    /// </summary>
    public Task SendDirectAsync(HubPayload message)
    {
        var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var pace = Send(message, written, batches: null);
        return pace == ClientPace.Closed ? Task.CompletedTask : written.Task;
    }

    /// <summary>
    /// Waits until the connection has the messages so far. A client that misses the limit is not
    /// waited for again until it has no backlog.
    /// </summary>
    public async Task CatchUpAsync(TimeSpan limit, TimeProvider time)
    {
        var written = Volatile.Read(ref _isLate) ? Task.CompletedTask : WaitForWritesAsync();
        await written.WaitAsync(limit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!written.IsCompleted)
        {
            using var scope = _gate.EnterScope();
            _isLate = _writtenCount < _queuedCount;
        }
    }

    /// <summary>Closes after the messages so far, and waits until the transport has sent them.
    /// </summary>
    public async Task CloseGracefullyAsync()
    {
        var ended = Transport!.ConnectionClosed;
        await WaitForWritesAsync().ConfigureAwait(false);
        TryClose();
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var onEnd = ended.Register(end.SetResult);
        await end.Task.ConfigureAwait(false);
    }

    /// <summary>Writes the messages that were left to the <see cref="BatchWriter"/>.</summary>
    public void WriteBatch()
    {
        try
        {
            using var scope = _gate.EnterScope();
            _isBatchScheduled = false;
            WriteWaiting();
        }
        catch (Exception e)
        {
            CloseAfter(e);
        }
    }

    /// <summary>Returns the bytes for which the sender should pause now, which may be none.
    /// </summary>
    public int CountTowardPause(HubPayload message)
    {
        using var scope = _gate.EnterScope();
        _nextPauseBytes += message.BytesFor(Protocol)?.Length ?? 0;
        var bytes = _nextPauseBytes < PauseBytesMin ? 0 : _nextPauseBytes;
        _nextPauseBytes -= bytes;
        _unusedPauseBytes += bytes;
        return bytes;
    }

    /// <summary>Ends the connection and lets the client reconnect. Returns false if it has ended.
    /// </summary>
    public bool TryClose()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            _isClosed = true;
            while (_waiting.TryDequeue(out var dropped))
            {
                dropped.Written?.SetResult();
            }

            ReleaseWatchers();
        }

        // Abort would tell the client not to reconnect.
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
        {
            lifetime.RequestClose();
        }
        else
        {
            connection.Abort();
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ClientPace Send(HubPayload message, TaskCompletionSource? written, BatchWriter? batches)
    {
        try
        {
            if (message.BytesFor(Protocol) is not { Length: var bytes })
            {
                if (TryClose())
                {
                    logger.ProtocolMissing(Id, Protocol.Name);
                }
            }
            else if (TryEnqueue(new(message, bytes, written), batches) is { } pace)
            {
                return pace;
            }
            else if (TryClose())
            {
                logger.ClientTooSlow(Id, bufferBytes);
            }
        }
        catch (Exception e)
        {
            CloseAfter(e);
        }

        return ClientPace.Closed;
    }

    private Task WaitForWritesAsync()
    {
        using var scope = _gate.EnterScope();
        if (_isClosed || _writtenCount == _queuedCount)
        {
            return Task.CompletedTask;
        }

        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _watchers.Enqueue((_queuedCount, reached));
        return reached.Task;
    }

    private void ReleaseWatchers()
    {
        while (_watchers.TryPeek(out var next) && (_isClosed || next.Count <= _writtenCount))
        {
            _watchers.Dequeue().Reached.SetResult();
        }
    }

    private void CloseAfter(Exception failure)
    {
        if (TryClose())
        {
            logger.WriteFailed(failure, Id);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ClientPace? TryEnqueue(PendingWrite write, BatchWriter? batches)
    {
        using var scope = _gate.EnterScope();
        if (_isClosed || _waitingBytes > bufferBytes)
        {
            return null;
        }

        if (write.Written is { Task: var written })
        {
            // One awaited message at a time is no backlog, however large it is.
            write = _lastDirectWrite.IsCompleted ? write with { Bytes = 0 } : write;
            _lastDirectWrite = written;
        }

        _waitingBytes += write.Bytes;
        _waiting.Enqueue(write);
        _queuedCount++;
        var isFull = _waitingBytes > BatchBytesMax || _waiting.Count >= BatchMessagesMax;
        if (batches is null || isFull || !IsKeepingUp)
        {
            WriteWaiting(endsWithDirect: write.Written is not null);
        }
        else if (!_isBatchScheduled)
        {
            _isBatchScheduled = true;
            batches.Schedule(WriteBatch);
        }

        return IsKeepingUp ? ClientPace.KeepingUp
            : _unusedPauseBytes < UnusedPauseBytesMax ? ClientPace.Behind
            : ClientPace.Stalled;
    }

    /// <summary>
    /// Passes on what the connection takes at once, and a short backlog, which a hub method's
    /// result could overtake here. A long one stays, so that it later shares writes to the socket.
    /// </summary>
    private void WriteWaiting(bool endsWithDirect = false)
    {
        while (_waiting.Count > 0 && (_openWrites == 0
            || _waiting.Count + (endsWithDirect ? 0 : _openWrites) <= OpenWritesMax))
        {
            if (_mayJoin && _openWrites == 0 && _waiting.Count > 1 && IsNextJoinable(0))
            {
                WriteJoined();
            }
            else
            {
                Write(_waiting.Dequeue());
            }
        }
    }

    private bool IsNextJoinable(int length) => _waiting.TryPeek(out var next)
        && next.Written is null && next.Bytes <= JoinedBytesMax - length;

    /// <summary>Copying a message costs far less than a write of its own.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void WriteJoined()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(JoinedBytesMax);
        var (length, count) = (0, 0);
        while (IsNextJoinable(length))
        {
            var bytes = _waiting.Dequeue().Message.BytesFor(Protocol)!.Value.Span;
            bytes.CopyTo(buffer.AsSpan(length));
            length += bytes.Length;
            count++;
        }

        // The connection takes them at once, even if it is full afterwards, so they are no backlog.
        _waitingBytes -= length;
        var joined = new HubPayload([new(Protocol.Name, buffer.AsMemory(0, length))]);
        Write(new(joined, Bytes: 0, Written: null, count));

        // An open write may not have copied the buffer yet.
        if (_openWrites == 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The connection handles a failed write itself, by logging it and ending.</summary>
    private void Write(PendingWrite write)
    {
        var writing = connection.WriteAsync(write.Message.Serialized);
        if (writing.IsCompletedSuccessfully)
        {
            Finish(write);
            return;
        }

        _openWrites++;
        _ = ContinueAfterAsync(writing.AsTask(), write);
    }

    private async Task ContinueAfterAsync(Task writing, PendingWrite write)
    {
        await writing.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        using var scope = _gate.EnterScope();
        _openWrites--;
        Finish(write);
        WriteWaiting();
        if (_openWrites == 0)
        {
            _waiting.TrimExcess();
        }
    }

    private void Finish(PendingWrite write)
    {
        _waitingBytes -= write.Bytes;
        _unusedPauseBytes = 0;
        _writtenCount += write.Count;
        _isLate &= _writtenCount < _queuedCount;
        write.Written?.SetResult();
        ReleaseWatchers();
    }

    private readonly record struct PendingWrite(
        HubPayload Message, int Bytes, TaskCompletionSource? Written, int Count = 1);
}

internal enum ClientPace
{
    KeepingUp,

    /// <summary>More than half of its buffer is used, but it still reads.</summary>
    Behind,

    /// <summary>It is behind, and waiting for it has not helped.</summary>
    Stalled,
    Closed,
}
