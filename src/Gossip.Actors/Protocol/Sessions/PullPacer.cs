namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Sends the pull requests of all topics on one link within its <see cref="PullWindow"/>, and tells
/// a topic when its request is delayed by the link.
/// </summary>
internal sealed class PullPacer(
    Link link, GossipOptions options, Action<GossipMessage, Outbox> send)
{
    /// <summary>Small requests are for recent messages, and overtake those for a backlog.</summary>
    private readonly Queue<Pull> _small = [];
    private readonly Queue<Pull> _large = [];
    private readonly Dictionary<(TopicId Topic, long Request), Pull> _sent = [];
    private long _reserved;
    private TimeSpan _lastAnswer;

    public PullWindow Window { get; } = new(options.Sizes);

    public bool HasSent => _sent.Count > 0;

    public bool HasQueued => _small.Count + _large.Count > 0;

    /// <summary>Whether a request that was sent at this time or earlier has no answer.</summary>
    public bool HasWaitedSince(TimeSpan time) => _sent.Values.Any(pull => pull.SentAt <= time);

    public void Add(GossipMessage.PullRequest request, ClockReading now, Outbox outbox)
    {
        var pull = new Pull(request) { Renewed = now.Elapsed };
        (pull.Entries <= PendingPull.SmallMax ? _small : _large).Enqueue(pull);
        SendQueued(ignoresWindow: false, now, outbox);
    }

    public void TakeAnswer(GossipMessage.PullResponse answer, ClockReading now, Outbox outbox)
    {
        if (_sent.Remove((answer.Topic, answer.Request), out var pull))
        {
            Release(pull);
            _lastAnswer = now.Elapsed;
            Window.AddServiceTime(pull.ServiceTime);
            Window.Add(answer, now.Elapsed - pull.SentAt, pull.DeliveredBefore);
            SendQueued(ignoresWindow: false, now, outbox);
        }
    }

    /// <summary>
    /// Frees the window of requests that a probe has overtaken: their answers are not in the link.
    /// If the peer answers no request at all, pacing has no purpose, and would only postpone the
    /// deadlines of the queued ones.
    /// </summary>
    public void TakeProbeAnswer(TimeSpan probed, ClockReading now, Outbox outbox)
    {
        foreach (var pull in _sent.Values.Where(pull => pull.SentAt < probed))
        {
            pull.ServiceTime = probed - pull.SentAt;
            Release(pull);
        }

        SendQueued(ignoresWindow: _lastAnswer < probed - options.Times.PullTimeout, now, outbox);
    }

    /// <summary>Renews the deadlines of delayed requests, and forgets those that expired.</summary>
    public void Check(LinkProgress progress, ClockReading now, Outbox outbox)
    {
        var (isMoving, isBackedUp) =
            (progress.IsMoving(now.Elapsed), progress.IsBackedUp(now.Elapsed));

        // The first packet of an answer is below the floor, but must keep the topic from asking
        // another peer for the same entries.
        var delayed = _sent.Values.Where(pull => isBackedUp && (isMoving || !pull.WasDelayed))
            .Concat(isMoving ? _small.Concat(_large) : []);
        foreach (var pull in delayed)
        {
            if (!pull.WasDelayed || now.Elapsed - pull.Renewed >= progress.CheckInterval / 2)
            {
                Renew(pull, now, outbox);
            }
        }

        foreach (var (key, pull) in _sent.Where(sent => HasExpired(sent.Value, now)).ToArray())
        {
            _sent.Remove(key);
            Release(pull);
        }

        SendQueued(ignoresWindow: false, now, outbox);
    }

    private void SendQueued(bool ignoresWindow, ClockReading now, Outbox outbox)
    {
        while ((ignoresWindow || _reserved < Window.Bytes)
            && (_small.TryDequeue(out var pull) || _large.TryDequeue(out pull)))
        {
            if (!HasExpired(pull, now))
            {
                Send(pull, now, outbox);
            }
        }
    }

    private void Send(Pull pull, ClockReading now, Outbox outbox)
    {
        // A topic that was restarted uses its numbers again.
        var key = (pull.Request.Topic, pull.Request.Request);
        if (_sent.Remove(key, out var former))
        {
            Release(former);
        }

        _sent.Add(key, pull);
        (pull.SentAt, pull.DeliveredBefore) = (now.Elapsed, Window.Delivered);
        pull.Reserved = Window.Estimate(pull.Entries);
        _reserved += pull.Reserved;
        if (now.Elapsed - pull.Renewed >= options.Times.PullGrace)
        {
            Renew(pull, now, outbox);
        }

        send(pull.Request with { BytesMax = Window.PageBytesMax }, outbox);
    }

    private void Renew(Pull pull, ClockReading now, Outbox outbox)
    {
        (pull.Renewed, pull.WasDelayed) = (now.Elapsed, true);
        outbox.Tell(new Signal.PullDelayed(pull.Request.Topic, link, pull.Request.Request));
    }

    private void Release(Pull pull)
    {
        _reserved -= pull.Reserved;
        pull.Reserved = 0;
    }

    /// <summary>Whether the topic has given the request up, with a margin for its timer.</summary>
    private bool HasExpired(Pull pull, ClockReading now) =>
        now.Elapsed - pull.Renewed >= 2 * options.Times.PullTimeout;

    private sealed class Pull(GossipMessage.PullRequest request)
    {
        public GossipMessage.PullRequest Request => request;

        public long Entries { get; } = request.Wants.Sum(want => want.Entries.Slots);

        /// <summary>When the topic made the request, or was last told of a delay.</summary>
        public TimeSpan Renewed { get; set; }

        public bool WasDelayed { get; set; }

        public TimeSpan SentAt { get; set; }

        /// <summary>Time for which a probe has shown that the peer had no answer yet.</summary>
        public TimeSpan ServiceTime { get; set; }

        public long DeliveredBefore { get; set; }

        /// <summary>Bytes of the window that its answer is expected to take.</summary>
        public long Reserved { get; set; }
    }
}
