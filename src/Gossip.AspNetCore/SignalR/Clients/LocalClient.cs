using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR.Clients;

/// <summary>
/// A connection to this instance. It gets its messages in order, and is closed if too much is
/// waiting for it. Thread-safe.
/// </summary>
internal sealed class LocalClient(
    HubConnectionContext connection, TimeSpan connectedAt, long bufferBytes, ILogger logger)
{
    /// <summary>
    /// So many broadcasts wait in the connection itself. There they keep their order with the
    /// results of hub methods, but each costs some hundred bytes.
    /// </summary>
    private const int OpenWritesMax = 32;

    /// <summary>A shorter pause would not be worth a timer, or a message to its sender.</summary>
    private const int PauseBytesMin = 64 << 10;

    /// <summary>A client that reads nothing during the pauses for so many bytes gets no more.
    /// </summary>
    private const int UnusedPauseBytesMax = 3 << 20;

    /// <summary>A larger batch would save no further writes to the socket.</summary>
    private const int BatchBytesMax = 16 << 10;

    private readonly Lock _gate = new();
    private readonly Queue<PendingWrite> _waiting = new();
    private Task _lastDirectWrite = Task.CompletedTask;
    private long _waitingBytes;
    private int _nextPauseBytes;
    private long _unusedPauseBytes;
    private int _openWrites;
    private bool _isBatchScheduled;
    private bool _isClosed;

    public string Id { get; } = connection.ConnectionId;

    public string? UserId { get; } = connection.UserIdentifier;

    public IHubProtocol Protocol { get; } = connection.Protocol;

    public TimeSpan ConnectedAt => connectedAt;

    public bool IsKeepingUp => !_isClosed && Volatile.Read(ref _waitingBytes) <= bufferBytes / 2;

    public CancellationToken Aborted => connection.ConnectionAborted;

    /// <summary>Its groups. The lock of its <see cref="LocalHub"/> guards them.</summary>
    public HashSet<string> Groups { get; } = [];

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
            else if (TryEnqueue(new(message.Serialized, bytes, written), batches) is { } pace)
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

    private void CloseAfter(Exception failure)
    {
        if (TryClose())
        {
            logger.WriteFailed(failure, Id);
        }
    }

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
        if (batches is null || _waitingBytes > BatchBytesMax || !IsKeepingUp)
        {
            WriteWaiting(endsWithDirect: write.Written is not null);
        }
        else if (!_isBatchScheduled)
        {
            _isBatchScheduled = true;
            batches.Schedule(this);
        }

        return IsKeepingUp ? ClientPace.KeepingUp
            : _unusedPauseBytes < UnusedPauseBytesMax ? ClientPace.Behind
            : ClientPace.Stalled;
    }

    /// <summary>
    /// Passes on as many messages as may wait in the connection. A direct message does not stay
    /// here behind a few broadcasts, because a hub method's result could overtake it.
    /// </summary>
    private void WriteWaiting(bool endsWithDirect = false)
    {
        while ((_openWrites < OpenWritesMax || (endsWithDirect && _waiting.Count <= OpenWritesMax))
            && _waiting.TryDequeue(out var next))
        {
            Write(next);
        }
    }

    /// <summary>The connection handles a failed write itself, by logging it and ending.</summary>
    private void Write(PendingWrite write)
    {
        var writing = connection.WriteAsync(write.Message);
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
        write.Written?.SetResult();
    }

    private readonly record struct PendingWrite(
        SerializedHubMessage Message, int Bytes, TaskCompletionSource? Written);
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
