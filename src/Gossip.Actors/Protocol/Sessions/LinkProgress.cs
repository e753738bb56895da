namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Tracks whether a link moves bytes, and whether messages are waiting in it. Only both together
/// explain a missing answer: on a link that is busy but fast, the answer was lost or withheld.
/// </summary>
internal sealed class LinkProgress(
    Link link, GossipTimeoutOptions times, Action<GossipMessage, Outbox> send)
{
    /// <summary>
    /// Token of a pong that answers no ping. It tells the peer that its bytes are arriving, which
    /// the peer cannot find out by a ping, because the ping would wait behind those bytes.
    /// </summary>
    public const ulong ReceiptToken = 0;

    /// <summary>Token of a receipt that also says that those bytes are arriving slowly.</summary>
    public const ulong SlowReceiptToken = ulong.MaxValue - 1;

    /// <summary>Token of the ping that tests whether messages are waiting in the link.</summary>
    public const ulong ProbeToken = ulong.MaxValue;

    /// <summary>Time between receipts on a slow link: two fit into a pull timeout.</summary>
    private static readonly TimeSpan ReceiptInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// On other links, a receipt follows this much silence of this node. It takes the place of the
    /// peer's ping and its answer.
    /// </summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(4);

    /// <summary>Other messages do not restart the peer's write timeout of ten seconds.</summary>
    private static readonly TimeSpan ReceiptIntervalMax = TimeSpan.FromSeconds(8);

    /// <summary>A frame that has been arriving for so long shows that the link is slow.</summary>
    private static readonly TimeSpan SlowFrameTime = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Time for which a slow link may deliver nothing. After a loss, TCP holds back all bytes until
    /// the retransmission has passed the queue, and 32 KiB of queue take 8 seconds at 32 kbit/s.
    /// </summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    private readonly RateFloor _floor = new();
    private TimeSpan? _lastStep;
    private TimeSpan? _lastInboundStep;
    private TimeSpan? _lastSlowStep;
    private TimeSpan? _lastSlowReceipt;
    private TimeSpan? _frameBegan;
    private int _frameBytes;
    private TimeSpan? _lastReceipt;
    private TimeSpan _nextProbe;

    /// <summary>When this node last sent a message.</summary>
    public TimeSpan LastSent { get; set; }

    /// <summary>When the unanswered probe was sent; null if there is none.</summary>
    public TimeSpan? Probed { get; private set; }

    /// <summary>Time between two checks of the link while an answer is awaited.</summary>
    public TimeSpan CheckInterval => times.PullTimeout / 5;

    /// <summary>
    /// Time after which an incomplete frame shows that the link is slow. It is shorter than the
    /// wait before another peer is asked for the same entries.
    /// </summary>
    public TimeSpan FrameTime => times.PullGrace / 2;

    /// <summary>Whether bytes have recently moved in either direction, above the floor.</summary>
    public bool IsMoving(TimeSpan now) => now - _lastStep < times.PullTimeout || MayPause(now);

    /// <summary>Whether a slow transfer is under way, so that silence is no sign of failure.
    /// </summary>
    public bool MayPause(TimeSpan now) =>
        IsReceivingSlowly(now) || now - _lastSlowReceipt < PauseMax;

    /// <summary>Whether a frame is still arriving, or a probe is waiting behind data.</summary>
    public bool IsBackedUp(TimeSpan now) =>
        now - _frameBegan >= FrameTime || now - Probed >= CheckInterval;

    /// <summary>Counts a part of a frame, and returns whether that is a step of progress.</summary>
    public bool AddPart(int bytes, ClockReading now, Outbox outbox)
    {
        _frameBegan ??= now.Elapsed;
        _frameBytes = (int)Math.Min((long)_frameBytes + bytes, int.MaxValue);
        return Add(bytes, now, outbox);
    }

    /// <summary>Counts what <see cref="AddPart"/> has not counted of a complete frame.</summary>
    public void AddFrame(int length, ClockReading now, Outbox outbox)
    {
        Add(Math.Max(0, length - _frameBytes), now, outbox);
        (_frameBegan, _frameBytes) = (null, 0);
    }

    /// <summary>Records that the peer is receiving what this node has sent.</summary>
    public void TakeReceipt(bool isSlow, TimeSpan now, Outbox outbox)
    {
        (_lastStep, _lastSlowReceipt) = (now, isSlow ? now : null);
        outbox.Add(new Effect.ExtendSendDeadlines(link));
    }

    /// <summary>
    /// Returns whether a message that is being sent anyway should also be a receipt. On a link that
    /// is not slow, that saves the receipts that would be messages of their own.
    /// </summary>
    public bool TryAttachReceipt(ClockReading now, Outbox outbox)
    {
        var isDue = !IsSlow(now.Elapsed) && now.Elapsed - _lastInboundStep < SilenceMax
            && _lastInboundStep > _lastReceipt && now.Elapsed - _lastReceipt >= ReceiptInterval;
        if (isDue)
        {
            RecordReceipt(now.Elapsed, outbox);
        }

        return isDue;
    }

    /// <summary>Keeps the deadlines of both sides from passing in a pause of the link.</summary>
    public void BridgePause(ClockReading now, Outbox outbox)
    {
        if (IsReceivingSlowly(now.Elapsed))
        {
            SendReceipt(now, outbox);
        }
        else if (MayPause(now.Elapsed) && now.Elapsed - _lastStep > 2 * ReceiptInterval)
        {
            outbox.Add(new Effect.ExtendSendDeadlines(link));
        }
    }

    /// <summary>Sends a probe, unless the state of the link was known a moment ago.</summary>
    public void Probe(ClockReading now, Outbox outbox)
    {
        if (IsBackedUp(now.Elapsed))
        {
            PostponeProbe(now.Elapsed);
        }
        else if (Probed is null && now.Elapsed >= _nextProbe)
        {
            Probed = now.Elapsed;
            send(new GossipMessage.Ping(ProbeToken), outbox);
        }
    }

    public void TakeProbeAnswer(TimeSpan now)
    {
        Probed = null;
        PostponeProbe(now);
    }

    /// <summary>A probe every second would take a tenth of a link of 32 kbit/s.</summary>
    private void PostponeProbe(TimeSpan now) => _nextProbe = now + 1.5 * CheckInterval;

    private bool Add(int bytes, ClockReading now, Outbox outbox)
    {
        if (!_floor.Add(bytes, now.Elapsed))
        {
            return false;
        }

        (_lastStep, _lastInboundStep) = (now.Elapsed, now.Elapsed);
        if (now.Elapsed - _frameBegan >= SlowFrameTime || now.Elapsed - Probed >= CheckInterval)
        {
            _lastSlowStep = now.Elapsed;
        }

        SendReceipt(now, outbox);
        return true;
    }

    private bool IsSlow(TimeSpan now) => now - _lastSlowStep < PauseMax;

    private bool IsReceivingSlowly(TimeSpan now) =>
        IsSlow(now) && (_frameBegan is not null || IsBackedUp(now));

    private void SendReceipt(ClockReading now, Outbox outbox)
    {
        var isSlow = IsSlow(now.Elapsed);
        var since = now.Elapsed - (_lastReceipt ??= now.Elapsed - ReceiptInterval);
        if (isSlow
            ? since >= ReceiptInterval
            : since >= ReceiptIntervalMax || now.Elapsed - LastSent >= SilenceMax)
        {
            send(new GossipMessage.Pong(isSlow ? SlowReceiptToken : ReceiptToken), outbox);
            RecordReceipt(now.Elapsed, outbox);
        }
    }

    private void RecordReceipt(TimeSpan now, Outbox outbox)
    {
        (_lastReceipt, LastSent) = (now, now);

        // The peer's own receipts may be waiting behind the bytes that are arriving.
        outbox.Add(new Effect.ExtendSendDeadlines(link));
    }
}
