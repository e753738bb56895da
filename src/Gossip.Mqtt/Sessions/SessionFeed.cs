using Gossip.Actors;
using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Joins the messages of the live reader and of catch-up passes into one sequence for a client,
/// without loss or repeats, and in bounded memory.
/// </summary>
/// <remarks>
/// The sequence is the queue, then a gap that only the store holds, and then the live messages that
/// are held until a pass has filled the gap. A client that keeps up has no gap. If there is no room
/// for a live message, the gap has no end until the next pass begins. If the start has a
/// <see cref="Shortcut"/>, its messages are in the queue, and the gap begins at its end.
/// </remarks>
internal sealed class SessionFeed
{
    private readonly TopicPlace _start;
    private readonly Shortcut? _shortcut;
    private readonly bool _isAheadOfNode;
    private readonly MessageQueue _queue = new();
    private MessageQueue _held = new();
    private MessagePosition _lastLive;
    private TopicPlace? _gapEnd;
    private (object Owner, TopicPlace End)? _pass;

    public SessionFeed(TopicPlace start, bool isAheadOfNode = false)
    {
        _isAheadOfNode = isAheadOfNode;
        if (start.Shortcut?.RemoveCopies() is { } copies)
        {
            _shortcut = start.Shortcut;
            copies.ForEach(_queue.Enqueue);
        }

        _start = _shortcut?.End ?? start;
        _lastLive = _start.Next;
        GapStart = _start;
    }

    public enum Outcome
    {
        /// <summary>Nobody has to act.</summary>
        None,

        /// <summary>The queue was empty and now has a message, so the sender must wake.</summary>
        Ready,

        /// <summary>There was no room, so a later pass will read the message.</summary>
        Overflow,
    }

    /// <summary>Null if the client keeps up with the live reader.</summary>
    public TopicPlace? GapStart { get; private set; }

    public IEnumerable<PlacedMessage> Messages => _queue.Messages.Concat(_held.Messages);

    public PlacedMessage? First => _queue.First;

    public int QueuedBytes => _queue.Bytes;

    public bool NeedsPass => GapStart is not null && _pass is null && _queue.IsLow;

    /// <summary>Returns the place before the first message that has not been dequeued.</summary>
    /// <param name="live">A place up to which the live reader has offered all messages.</param>
    public TopicPlace Progress(TopicPlace live) => _queue.First is { After.IsOfCopy: true } copy
        ? copy.Before
        : TopicPlace.Later(_start, _queue.First?.Before ?? GapStart ?? live);

    public PlacedMessage? Dequeue() => _queue.Dequeue();

    /// <summary>Begins to accept the live reader's messages, which continue at a place.</summary>
    public void Follow(TopicPlace live)
    {
        if (GapStart is not null)
        {
            _gapEnd ??= live;
            CloseGapIfEmpty();
        }
    }

    public Outcome OfferLive(PlacedMessage message)
    {
        if (!message.After.IsAfter(_lastLive) || (GapStart is not null && _gapEnd is null)
            || IsLeftToShortcut(message))
        {
            return Outcome.None;
        }

        _lastLive = message.After.Next;
        if ((GapStart is null ? _queue : _held).IsFull)
        {
            GapStart ??= message.Before;
            _gapEnd = null;
            _held = new();
            return Outcome.Overflow;
        }

        if (GapStart is null)
        {
            return Enqueue(message);
        }

        _held.Enqueue(message);
        return Outcome.None;
    }

    /// <summary>Returns the part of the topic that a pass should read, or null for none.</summary>
    public (TopicPlace Start, TopicPlace End)? BeginPass(object pass, TopicPlace live)
    {
        Follow(live);
        if (!NeedsPass)
        {
            return null;
        }

        _pass = (pass, _gapEnd!);
        return (GapStart!, _gapEnd!);
    }

    /// <summary>A pass waits for nobody: a client without room leaves it.</summary>
    public Outcome OfferStored(object pass, PlacedMessage message)
    {
        if (_pass is not var (owner, end) || owner != pass
            || !message.After.IsAfter(GapStart!) || message.After.IsAfter(end)
            || IsLeftToShortcut(message))
        {
            return Outcome.None;
        }

        if (_queue.IsFull)
        {
            EndPass(pass, message.Before);
            return Outcome.Overflow;
        }

        GapStart = message.After;
        return Enqueue(message);
    }

    /// <summary>Notes how far a pass has read. Returns false if the client has left it.</summary>
    public bool AdvancePass(object pass, TopicPlace reached)
    {
        if (_pass is not var (owner, end) || owner != pass)
        {
            return false;
        }

        GapStart = TopicPlace.Later(GapStart!, TopicPlace.Earlier(end, reached));
        return true;
    }

    public void EndPass(object pass, TopicPlace reached)
    {
        if (AdvancePass(pass, reached))
        {
            _pass = null;
            CloseGapIfEmpty();
        }
    }

    /// <summary>
    /// The session must see a value that the client got before this node did, because the node
    /// may have sent an older one meanwhile.
    /// </summary>
    private bool IsLeftToShortcut(PlacedMessage message) =>
        _shortcut?.Covers(message) == true && !(_isAheadOfNode && message.Content.IsRetained);

    private Outcome Enqueue(PlacedMessage message)
    {
        var wasEmpty = _queue.First is null;
        _queue.Enqueue(message);
        return wasEmpty ? Outcome.Ready : Outcome.None;
    }

    private void CloseGapIfEmpty()
    {
        if (_pass is not null || _gapEnd is null || _gapEnd.IsAfter(GapStart!))
        {
            return;
        }

        GapStart = null;
        _gapEnd = null;
        while (_held.Dequeue() is { } message)
        {
            _queue.Enqueue(message);
        }
    }
}
