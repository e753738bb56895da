using System.Buffers.Binary;
using Akka.Actor;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Sends one session's messages to the peer's session actor, within the window that the peer grants
/// (as in HTTP/2), since Akka.Remote itself limits no sender. It is bound to the connections that
/// its first messages took: when one of them ends, so does the session.
/// </summary>
internal sealed class PeerLink(
    Link id, Did peer, string remoteAddress, IActorRef recipient, GossipLimitOptions sizes)
{
    /// <summary>
    /// Bytes that may be sent before the peer grants any; every peer accepts at least this.
    /// </summary>
    private const int InitialWindow = WireLimits.FrameBytesMin;

    private readonly SendQueue _queue = new(sizes.SendQueueBytesMax, sizes.SendBurstBytesMax);
    private readonly TaskCompletionSource _closed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile IActorRef _recipient = recipient;
    private volatile IActorRef _session = ActorRefs.Nobody;
    private Association? _outbound;
    private Association? _inbound;
    private long _window = InitialWindow;

    /// <summary>The connection on which the peer's messages arrive; null before the first.
    /// </summary>
    public Association? Inbound => _inbound;

    /// <summary>Bytes that were sent, and may still justify an extension of a deadline.</summary>
    private long _unconfirmed;
    private volatile bool _isLost;
    private volatile bool _isSilent;
    private volatile bool _isRedialed;

    private long _ungranted = sizes.CreditBytes - InitialWindow;
    private long _owed;

    public Link Id => id;

    public Did Peer => peer;

    /// <summary>Whether the peer is a member, and has said which members it remembers.</summary>
    public bool HasListedMembers { get; init; }

    /// <summary>Whether the peer has a seat in this instance's database, other than an old one.
    /// </summary>
    public bool HasSeatHere { get; init; }

    /// <summary>The address that the peer advertises; null if it does not listen.</summary>
    public string? ListenAddress { get; init; }

    /// <summary>The peer's last answer about its topics; null if it has given none.</summary>
    public ProbeAnswer? ProbeAnswer { get; set; }

    public string RemoteAddress => remoteAddress;

    public PageReads Pages { get; } = new();

    /// <summary>Completes when the session has ended.</summary>
    public Task Closed => _closed.Task;

    /// <summary>Bytes queued in the fullest send priority.</summary>
    public long QueueBytes => _queue.MostBytes;

    /// <summary>Whether messages wait for the peer's window.</summary>
    public bool IsStalled => !_queue.IsEmpty;

    /// <summary>Whether a frame of direct messages waits for the peer's window.</summary>
    public bool HasQueuedDirect => _queue.HasDirect;

    /// <summary>Sets the session's actor. Called on its turn, like everything that sends.</summary>
    public void Open(IActorRef session) => _session = session;

    /// <summary>Sends or queues a message; false when it is dropped: the queue is full.</summary>
    public bool Send(SessionMessage message, SendPriority priority, TimeSpan now)
    {
        if (_window > 0 && _queue.IsEmpty)
        {
            Tell(message);
            return true;
        }

        return _queue.TryAdd(message, priority, now);
    }

    /// <inheritdoc cref="SendQueue.DropOverdue"/>
    public int DropOverdue(TimeSpan now) => _queue.DropOverdue(now);

    /// <summary>
    /// Whether a message comes from the peer's session: by the connection of its first message.
    /// </summary>
    public bool Accepts(SessionMessage message, IActorRef sender)
    {
        if (_inbound is null && message.Origin is { } origin && origin.Peer.Equals(peer))
        {
            if (!origin.Bind(this))
            {
                OnConnectionLost("the connection was already closing");
                return false;
            }

            _recipient = sender;
            Volatile.Write(ref _inbound, origin);
            Grant();
        }

        var isOwn = _inbound is not null && _inbound == message.Origin && sender.Equals(_recipient);
        if (isOwn)
        {
            _isRedialed = false;
        }

        return isOwn;
    }

    /// <summary>
    /// Whether a message came from the peer, on a connection that closed before the session could
    /// use it. This is normal when a peer stops, and says nothing against its identity.
    /// </summary>
    public bool IsTooLate(SessionMessage message) =>
        _inbound is null && message.Origin is { IsOpen: false } origin && origin.Peer.Equals(peer);

    /// <summary>
    /// Adds the bytes of a window update, and sends what waited for them; false if nothing did.
    /// </summary>
    /// <param name="windowUpdate">The body of the peer's message.</param>
    /// <param name="refill">Is called after each message, and may queue the next.</param>
    public bool Extend(ReadOnlyMemory<byte> windowUpdate, Action? refill = null)
    {
        var bytes = windowUpdate.Length == sizeof(long)
            ? BinaryPrimitives.ReadInt64LittleEndian(windowUpdate.Span)
            : 0;
        _window = Math.Min(_window + Math.Max(bytes, 0), int.MaxValue);
        var before = _window;
        while (_window > 0 && _queue.TryTake(onlyControl: false, out var next))
        {
            Tell(next);
            refill?.Invoke();
        }

        return _window < before;
    }

    /// <summary>
    /// Restarts the write deadline, because the link is making progress. Returns false if that has
    /// happened more often than the sent bytes account for: the peer is below the rate floor.
    /// </summary>
    public bool ExtendWriteDeadline()
    {
        if (_unconfirmed <= 0)
        {
            return false;
        }

        // Extensions come two seconds apart, in which the floor is half a step.
        _unconfirmed -= RateFloor.StepBytes / 2;
        Volatile.Read(ref _outbound)?.ExtendWriteDeadline();
        return true;
    }

    /// <summary>Called on the reader's thread while a large frame is arriving.</summary>
    public void OnPartReceived(int bytes)
    {
        _isRedialed = false;
        _session.Tell(new Signal.FramePart(id, bytes));
    }

    /// <inheritdoc cref="Signal.LivenessDue.IsRedialed"/>
    public bool IsRedialed => _isRedialed;

    /// <summary>Called when the peer has opened another connection.</summary>
    public void OnRedialed() => _isRedialed = true;

    /// <summary>Called on the reader's thread if that frame was for another actor.</summary>
    public void OnForeignFrame() => _session.Tell(new Signal.ForeignFrame(id));

    /// <summary>Whether one side has heard nothing from the other for too long.</summary>
    public bool IsSilent => _isSilent;

    /// <summary>Ends the session, after its pending messages have been sent.</summary>
    public void Hangup(string reason, bool isSilent = false)
    {
        // The peer's end of the session, or the loss of a connection, can follow at once.
        if (isSilent)
        {
            _isSilent = true;
        }

        _session.Tell(new Signal.LinkClosed(id, reason));
    }

    /// <summary>Ends the session because its connection is lost.</summary>
    public void OnConnectionLost(string reason)
    {
        _isLost = true;
        Hangup(reason);
    }

    /// <summary>
    /// Called on the writer's thread when a message is written. False when it takes another
    /// connection than earlier ones: some of those may be lost, so the session ends.
    /// </summary>
    public bool TryUse(Association association)
    {
        var bound = Interlocked.CompareExchange(ref _outbound, association, null);
        if (bound == association
            || (bound is null && association.Peer.Equals(peer) && association.Bind(this)))
        {
            return true;
        }

        OnConnectionLost("the connection was replaced");
        return false;
    }

    /// <summary>Closes the link: sends queued control messages, then an end.</summary>
    public void Close(bool isEndedByPeer)
    {
        if (_isLost || isEndedByPeer)
        {
            Release();
        }
        else
        {
            while (_queue.TryTake(onlyControl: true, out var next))
            {
                Tell(next);
            }

            // When the end is written, nothing of this session is pending, and the connections are
            // released.
            Tell(new(SessionMessage.End, default));
        }

        _closed.TrySetResult();
    }

    /// <summary>Releases the connections, which may then be closed.</summary>
    public void Release()
    {
        Volatile.Read(ref _inbound)?.Release(this);
        Volatile.Read(ref _outbound)?.Release(this);
    }

    /// <summary>Bytes received and not yet stored or refused.</summary>
    public long ReceivedBytes => Volatile.Read(ref _inbound)?.Window.Used ?? 0;

    /// <summary>Whether its connection still lacks bytes that were received.</summary>
    public bool IsOwing => Interlocked.Read(ref _owed) > 0 && _inbound?.IsOpen == true;

    /// <summary>Counts received bytes until <see cref="GiveBack"/> returns them.</summary>
    public void Owe(int bytes) => Interlocked.Add(ref _owed, bytes);

    /// <summary>
    /// Returns bytes of messages that are stored or refused. Thread-safe; the peer gets a window
    /// update for a quarter of its window at a time.
    /// </summary>
    public void GiveBack(long bytes)
    {
        Interlocked.Add(ref _owed, -bytes);
        Volatile.Read(ref _inbound)?.Window.GiveBack(bytes);
        if (Interlocked.Add(ref _ungranted, bytes) >= sizes.CreditBytes / 4
            && !_closed.Task.IsCompleted)
        {
            Grant();
        }
    }

    private void Tell(SessionMessage message)
    {
        var cost = Signal.Frame.CostOf(message.Body);
        _window -= cost;
        _unconfirmed = Math.Min(_unconfirmed + cost, 2L * sizes.CreditBytes);
        _recipient.Tell(message with { Link = this }, _session);
    }

    private void Grant()
    {
        var bytes = Interlocked.Exchange(ref _ungranted, 0);
        if (bytes > 0 && _inbound is not null)
        {
            var update = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(update, bytes);
            _recipient.Tell(
                new SessionMessage(SessionMessage.WindowUpdate, update) { Link = this }, _session);
        }
    }
}
