namespace Gossip.Actors.Node.Sessions.Direct;

/// <summary>
/// The direct messages of one topic to and from one process of a peer. It outlasts the sessions
/// with that process, so that a reconnect neither loses nor repeats a message. Thread-safe.
/// </summary>
internal sealed class DirectRoute(DirectRoutes routes, TopicId topic, Did node, ulong instance)
    : IDirectRoute
{
    /// <summary>
    /// Below this size, an acknowledgement waits for a message in the other direction. Until then,
    /// delivered messages count toward the node's quota, which thousands of routes can share.
    /// </summary>
    private const int UnacknowledgedBytesMax = 32 * 1024;

    private readonly Lock _gate = new();

    /// <summary>Keeps the order while an old session and a new one both have messages.</summary>
    private readonly Lock _receiving = new();
    private readonly ResendBuffer _buffer = new(routes.ReserveFirstNumber());

    /// <summary>Only the newest is used, because an older one may have failed silently.</summary>
    private readonly List<DirectSession> _sessions = [];
    private volatile DirectSession? _session;
    private TimeSpan _usedAt = routes.Now;
    private long _received;
    private int _lastBatchCount;
    private bool _isScheduled;
    private bool _owesAck;
    private bool _wantsAck;

    public TopicId Topic => topic;

    public Did Node => node;

    public ulong Instance => instance;

    /// <summary>The size of the messages that the peer has not acknowledged.</summary>
    public long Bytes => _buffer.Bytes;

    public bool IsConnected => _session is not null;

    /// <summary>Whether the peer is connected, and has not acknowledged all messages.</summary>
    public bool IsDelivering
    {
        get
        {
            lock (_gate)
            {
                return IsConnected && _buffer.Count > 0;
            }
        }
    }

    private bool HasWork => _buffer.HasUnsent || _owesAck || _wantsAck;

    public void Send(Payload message)
    {
        var encoded = PayloadCodec.Encode([message]);
        routes.CountMessage();
        bool isAlone;
        lock (_gate)
        {
            _buffer.Add(encoded, routes.Now);
            _wantsAck |= routes.IsFlushing || _buffer.Bytes > UnacknowledgedBytesMax;
            isAlone = _buffer.Count == 1 && _lastBatchCount <= 1;
        }

        routes.ApplyQuotas(this);
        Schedule()?.Wake(expectsMore: !isAlone);
    }

    /// <inheritdoc cref="ResendBuffer.ShrinkTo"/>
    public int ShrinkTo(long bytesMax)
    {
        lock (_gate)
        {
            return _buffer.ShrinkTo(bytesMax);
        }
    }

    public void RequestAcknowledgement()
    {
        lock (_gate)
        {
            _wantsAck |= _buffer.Count > 0;
        }

        Schedule()?.Wake(expectsMore: false);
    }

    /// <summary>Returns null if the session has nothing to send for this route.</summary>
    public GossipMessage.DirectMessages? NextBatch(DirectSession session)
    {
        lock (_gate)
        {
            if (session != _session)
            {
                return null;
            }

            _isScheduled = false;
            if (!HasWork)
            {
                return null;
            }

            var (first, list) = _buffer.NextBatch();
            var wantsAck = _wantsAck;
            _wantsAck &= _buffer.HasUnsent;
            _owesAck = false;
            Schedule();
            return new(topic, first, list, _received, wantsAck);
        }
    }

    public void Receive(GossipMessage.DirectMessages batch)
    {
        var messages = PayloadCodec.Decode(batch.PayloadList, expected: 1);
        lock (_receiving)
        {
            var before = RecordArrival(batch, messages.Length);
            var recipient = routes.FindRecipient(topic);
            if (before > 0 && batch.First > before + 1)
            {
                recipient?.NoteLoss();
            }

            var repeated = (int)Math.Clamp(before + 1 - batch.First, 0, messages.Length);
            foreach (var message in messages.AsSpan()[repeated..])
            {
                recipient?.Receive(message, this);
            }
        }

        Schedule()?.Wake(expectsMore: true);
        routes.NoteProgress();
    }

    public void Attach(DirectSession session) => ChangeSessions(all => all.Add(session));

    public void Detach(DirectSession session) => ChangeSessions(all => all.Remove(session));

    public void RemoveMessagesOlderThan(TimeSpan time)
    {
        lock (_gate)
        {
            _buffer.RemoveOlderThan(time);
        }
    }

    public bool IsUnusedSince(TimeSpan time)
    {
        lock (_gate)
        {
            return !IsConnected && _usedAt < time;
        }
    }

    /// <summary>Returns the number of the last message before this batch; 0 if there was none.
    /// </summary>
    private long RecordArrival(GossipMessage.DirectMessages batch, int count)
    {
        lock (_gate)
        {
            var before = _received;
            _received = Math.Clamp(batch.First + count - 1, before, Dot.SeqMax);
            _lastBatchCount = count;
            _owesAck |= batch.WantsAck;
            _usedAt = IsConnected ? _usedAt : routes.Now;
            _buffer.Acknowledge(batch.Received);
            return before;
        }
    }

    private void ChangeSessions(Action<List<DirectSession>> change)
    {
        lock (_gate)
        {
            change(_sessions);
            if (_sessions.LastOrDefault() == _session)
            {
                return;
            }

            _session = _sessions.LastOrDefault();
            _usedAt = routes.Now;
            _isScheduled = false;
            _buffer.MarkAllUnsent();
            _wantsAck = _buffer.Count > 0;
        }

        Schedule()?.Wake(expectsMore: true);
        routes.NoteProgress();
    }

    /// <summary>Returns the session if it has new work. Wake it outside the lock.</summary>
    private DirectSession? Schedule()
    {
        lock (_gate)
        {
            if (_isScheduled || !HasWork || _session is not { } session)
            {
                return null;
            }

            _isScheduled = true;
            session.Enqueue(this);
            return session;
        }
    }
}
