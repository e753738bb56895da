namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Adapts a session to the speed of its link. It sees all messages in both directions, paces pull
/// requests, and tells topics and rounds when an answer is late only because the link is slow.
/// </summary>
internal sealed class LinkMonitor(
    Link link, GossipOptions options, Action<GossipMessage, Outbox> send)
{
    private readonly LinkProgress _progress = new(link, options.Times, send);
    private readonly PullPacer _pulls = new(link, options, send);
    private readonly AwaitedErasures _erasures = new(link, options.Times);
    private readonly StatusPacer _statuses = new(send);

    /// <summary>When this node began a round that the peer has not ended; otherwise null.</summary>
    private TimeSpan? _roundBegan;

    /// <summary>When entries or erasures were last pulled in either direction.</summary>
    private TimeSpan? _lastPage;
    private TimeSpan? _checkDue;

    /// <inheritdoc cref="PullWindow.PageBytes"/>
    public int PageBytes => _pulls.Window.PageBytes;

    public void AddRoundTrip(TimeSpan sample) => _pulls.Window.AddRoundTrip(sample);

    /// <inheritdoc cref="LinkProgress.MayPause"/>
    public bool MayPause(TimeSpan now) => _progress.MayPause(now);

    /// <summary>Sends a message; a pull request or a status may have to wait.</summary>
    public void Send(GossipMessage message, ClockReading now, Outbox outbox)
    {
        _progress.LastSent = now.Elapsed;
        switch (message)
        {
            // The two highest numbers belong to repairs that have no deadline to renew. Nor has the
            // question for the starts of logs.
            case GossipMessage.PullRequest
            {
                Request: < ErasedHeaderSearch.Request and not HistorySkipping.Request,
            } request:
                _pulls.Add(request, now, outbox);
                CheckIn(_progress.CheckInterval, now, outbox);
                return;
            case GossipMessage.GroupReport { Label: not null } status:
                _statuses.Add(status, now.Elapsed);
                SendStatuses(now, outbox);
                return;
            case GossipMessage.AntiEntropy { IsInitiator: true, Step: RoundStep.Summary }:
                _roundBegan = now.Elapsed;
                break;
            case GossipMessage.Heads heads when _progress.TryAttachReceipt(now, outbox):
                message = heads with { IsReceipt = true };
                break;
            case GossipMessage.ErasureRequest request:
                _erasures.Add(request.Topic, now.Elapsed);
                CheckIn(_progress.CheckInterval, now, outbox);
                break;
            case GossipMessage.PullResponse { Entries.IsEmpty: false }
                or GossipMessage.ErasureResponse { Tombstones.IsEmpty: false }:
                _lastPage = now.Elapsed;
                break;
        }

        send(message, outbox);
    }

    /// <summary>Takes a part of a frame, and returns whether the link is above the floor.</summary>
    public bool TakePart(int bytes, ClockReading now, Outbox outbox)
    {
        var isStep = _progress.AddPart(bytes, now, outbox);
        if (_pulls.HasSent)
        {
            CheckIn(_progress.FrameTime, now, outbox);
        }

        WatchTransfer(now, outbox);
        return isStep;
    }

    /// <summary>Takes a complete frame, with its message unless it was refused.</summary>
    public void TakeFrame(int length, GossipMessage? message, ClockReading now, Outbox outbox)
    {
        _progress.AddFrame(length, now, outbox);
        switch (message)
        {
            case GossipMessage.PullResponse answer:
                _lastPage = answer.Entries.IsEmpty ? _lastPage : now.Elapsed;
                _pulls.TakeAnswer(answer, now, outbox);
                break;
            case GossipMessage.ErasureResponse answer:
                _lastPage = answer.Tombstones.IsEmpty ? _lastPage : now.Elapsed;
                _erasures.Remove(answer.Topic);
                break;
            case GossipMessage.Pong(var token)
                when token is LinkProgress.ReceiptToken or LinkProgress.SlowReceiptToken:
                _progress.TakeReceipt(token != LinkProgress.ReceiptToken, now.Elapsed, outbox);
                break;
            case GossipMessage.Heads { IsReceipt: true }:
                _progress.TakeReceipt(isSlow: false, now.Elapsed, outbox);
                break;
            case GossipMessage.Pong(LinkProgress.ProbeToken) when _progress.Probed is { } probed:
                _progress.TakeProbeAnswer(now.Elapsed);
                _pulls.TakeProbeAnswer(probed, now, outbox);
                break;
            case GossipMessage.Pong(StatusPacer.PingToken):
                _statuses.NotePong(now.Elapsed);
                SendStatuses(now, outbox);
                break;
            case GossipMessage.AntiEntropy(_, false, RoundStep.Equal or RoundStep.Closing, _, _):
                _roundBegan = null;
                break;
        }

        WatchTransfer(now, outbox);
    }

    /// <summary>Handles <see cref="Signal.LinkCheckDue"/>.</summary>
    public void Check(ClockReading now, Outbox outbox)
    {
        if (_checkDue is null || now.Elapsed < _checkDue)
        {
            return; // An earlier check has replaced this one.
        }

        _checkDue = null;
        SendStatuses(now, outbox);
        _progress.BridgePause(now, outbox);
        var earlier = now.Elapsed - _progress.CheckInterval;
        var isMoving = _progress.IsMoving(now.Elapsed);
        var isRoundWaiting = _roundBegan <= earlier;
        var isRepairing = _lastPage > now.Elapsed - 2 * _progress.CheckInterval;
        var isSlow = isMoving && _progress.IsBackedUp(now.Elapsed);
        if (isRoundWaiting && (isSlow || (isMoving && isRepairing)))
        {
            outbox.Tell(new Signal.RoundDelayed(link));
        }

        _pulls.Check(_progress, now, outbox);
        _erasures.Check(isSlow, now.Elapsed, outbox);
        var isWaiting = (isRoundWaiting && !isRepairing)
            || _pulls.HasWaitedSince(earlier) || _erasures.HasWaitedSince(earlier);
        if (isWaiting && (isMoving || _pulls.HasQueued))
        {
            _progress.Probe(now, outbox);
        }

        if (_pulls.HasSent || !_erasures.IsEmpty)
        {
            CheckIn(_progress.CheckInterval, now, outbox);
        }

        WatchTransfer(now, outbox);
    }

    private void SendStatuses(ClockReading now, Outbox outbox)
    {
        if (_statuses.SendDue(now.Elapsed, outbox) is { } due)
        {
            CheckIn(due - now.Elapsed, now, outbox);
        }
    }

    /// <summary>An idle link needs no timer, so it is set only while bytes move.</summary>
    private void WatchTransfer(ClockReading now, Outbox outbox)
    {
        if (MayPause(now.Elapsed) || (_roundBegan is not null && _progress.IsMoving(now.Elapsed)))
        {
            CheckIn(_progress.CheckInterval, now, outbox);
        }
    }

    private void CheckIn(TimeSpan delay, ClockReading now, Outbox outbox)
    {
        if (_checkDue is null || now.Elapsed + delay < _checkDue)
        {
            _checkDue = now.Elapsed + delay;
            outbox.After(delay, new Signal.LinkCheckDue(link));
        }
    }
}
