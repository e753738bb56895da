using System.Threading.Channels;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Passes the application's messages to the outbox in order, and holds them back while a connected
/// instance is far behind. The topic's quota would otherwise delete them on their way. Answers to
/// their flushes bypass it, or two busy instances would wait for each other. Thread-safe.
/// </summary>
internal sealed class SendWindow(
    InstanceContext context, BackplaneOutbox outbox, FlushRounds rounds)
{
    /// <summary>Stands for the memory that a message needs beside its own bytes.</summary>
    private const int OverheadBytes = 256;

    /// <summary>Calls that are not awaited must not use up the memory.</summary>
    private const long HeldBytesMax = 128 << 20;

    /// <summary>All instances share the quota, and each has a window.</summary>
    private readonly long _windowBytes = context.TopicBytesMax / 32;

    private readonly Lock _gate = new();
    private readonly Queue<OutboxItem> _held = new();
    private readonly Channel<bool> _needsConfirmation = Channel.CreateBounded<bool>(1);
    private Task _lastPublished = Task.CompletedTask;
    private long _heldBytes;
    private long _unconfirmedBytes;
    private bool _hasOverflowed;
    private bool _isClosed;

    /// <summary>Completes when the messages so far are in the topic.</summary>
    public Task Drained => Volatile.Read(ref _lastPublished);

    /// <summary>Queues a message. The task completes when its sender may send the next.</summary>
    /// <exception cref="Actors.GossipException">payload-too-large, outside the task.</exception>
    public Task QueueAsync(BackplaneMessage message)
    {
        var item = outbox.Encode(message);
        var isHeld = Add(item);
        return isHeld || outbox.IsCongested ? item.Published : Task.CompletedTask;
    }

    /// <summary>Queues a message. The task completes when it is in the topic.</summary>
    /// <exception cref="Actors.GossipException">payload-too-large, outside the task.</exception>
    public Task SendAsync(BackplaneMessage message)
    {
        var item = outbox.Encode(message);
        Add(item);
        return item.Published;
    }

    /// <summary>Queues a message without waiting.</summary>
    public void Post(BackplaneMessage message) => Add(outbox.Encode(message));

    /// <summary>Waits until part of the window is used, and until the others have that part.
    /// </summary>
    public async Task ConfirmNextAsync(CancellationToken stop)
    {
        await _needsConfirmation.Reader.ReadAsync(stop).ConfigureAwait(false);
        long bytes;
        lock (_gate)
        {
            bytes = _unconfirmedBytes;
        }

        try
        {
            await rounds.FlushAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            using var scope = _gate.EnterScope();
            _unconfirmedBytes -= bytes;
            _needsConfirmation.Reader.TryRead(out _);
            ReleaseWhatFits();
        }
    }

    /// <summary>From now on, nothing is held back, because nothing would release it.</summary>
    public void Close()
    {
        using var scope = _gate.EnterScope();
        _isClosed = true;
        ReleaseWhatFits();
    }

    private static int CostOf(OutboxItem item) => item.Encoded.Length + OverheadBytes;

    /// <summary>Returns whether the message is held back.</summary>
    private bool Add(OutboxItem item)
    {
        using var scope = _gate.EnterScope();
        _lastPublished = item.Published;
        _held.Enqueue(item);
        _heldBytes += CostOf(item);
        if (_heldBytes > HeldBytesMax && !_hasOverflowed)
        {
            _hasOverflowed = true;
            context.Logger.SenderTooFast(HeldBytesMax);
        }

        ReleaseWhatFits();
        return _held.Count > 0;
    }

    private void ReleaseWhatFits()
    {
        while ((_unconfirmedBytes <= _windowBytes || _heldBytes > HeldBytesMax || _isClosed)
            && _held.TryDequeue(out var item))
        {
            _heldBytes -= CostOf(item);
            _unconfirmedBytes += CostOf(item);
            outbox.Add(item);
        }

        _hasOverflowed &= _held.Count > 0;

        // Asking early lets the answer arrive before the window is full.
        if (_unconfirmedBytes > _windowBytes / 4)
        {
            _needsConfirmation.Writer.TryWrite(true);
        }
    }
}
