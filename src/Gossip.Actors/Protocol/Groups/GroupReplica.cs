namespace Gossip.Actors.Protocol;

/// <summary>
/// One consumer group on one node: its state, the statuses of the other nodes, and this node's
/// worker if it runs one. After each input, <see cref="Advance"/> does what has become possible.
/// </summary>
internal sealed class GroupReplica(
    GroupId id, LocalNode self, ISigner signer, Func<ulong> draw, ClockReading start)
{
    /// <summary>The work that a crash repeats. A status costs a signature and a commit.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>For a status that others wait for. Changes within it share one status.</summary>
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromMilliseconds(10);

    private readonly StatusExchange _others = new(id, self, signer, start.UnixMilliseconds * 1000);
    private readonly MissingMessages _missing = new();
    private GroupState _state = GroupState.None;
    private GroupWorker? _worker;
    private GroupStatus? _own;
    private TimeSpan _lifetime = WorkerSettings.DefaultTimeout;
    private TimeSpan _sentAt = start.Elapsed - UrgentInterval;
    private TimeSpan _askAt;
    private TimeSpan _advancedAt = start.Elapsed;
    private TimeSpan _timerAt = TimeSpan.MaxValue;
    private bool _isUrgent;

    /// <summary>Whether the assignment and the view must be computed again.</summary>
    private bool _isChanged = true;

    /// <inheritdoc cref="StatusExchange.BytesHeld"/>
    public long BytesHeld => _others.BytesHeld;

    public void Restore(GroupState stored) =>
        (_state, _isChanged, _isUrgent) = (_state.Merge(stored), true, true);

    public void SetUnreadable(MessageFrontier messages) =>
        (_missing.Unreadable, _isChanged) = (messages, true);

    public void Connect(GroupPeers peers, TimeSpan now, Outbox outbox)
    {
        _isChanged = true;
        if (!peers.Members.SequenceEqual(_others.Peers.Members))
        {
            (_isUrgent, _askAt) = (true, now);

            // The last status may have named a recipient that it did not reach.
            if (_worker is { Role: WorkerRole.None })
            {
                _worker.AwaitedVersion = _others.NextVersion;
            }
        }

        _others.Connect(peers, now, outbox);
    }

    public bool IsNews(GroupStatus status) => _others.IsNews(status);

    public void Hear(
        GroupStatus status, GossipMessage.GroupReport report, (Link Link, Did Did) sender,
        TimeSpan now, Outbox outbox)
    {
        NoticePause(now);
        var before = _others.Of(status.Node);
        if (before is null && _worker is not null && status.SeenOf(self.Did) == 0
            && _worker.Queue.Handled.CountIn(status, _others.SilentSince(status.Node))
                is > 0 and var duplicates)
        {
            _state = _state with { Duplicates = _state.Duplicates + duplicates };
        }

        (_state, var isComplete) = _state.MergeWithinLimits(status.State);
        _isChanged = true;
        if (!isComplete)
        {
            outbox.Refuse(RefusalCode.LimitReached, $"group '{id.Name}' has too many logs");
        }

        if (_others.Overtake(status))
        {
            (_isUrgent, _askAt) = (true, now);
            _worker?.AwaitedVersion = _others.NextVersion;
            _worker?.Claims.Renew(_others.NextVersion);
        }

        if (status.Node == self.Did)
        {
            return;
        }

        if (!_others.HasRoomFor(status.Node))
        {
            outbox.Refuse(RefusalCode.LimitReached, $"group '{id.Name}' has too many nodes");
            return;
        }

        _others.Add(status, report, sender, now, outbox);
        _isUrgent |= status.Asks || (_worker is not null && status.Claims != status.Granted
            && (status.Claims != before?.Claims || status.Granted != before.Granted));
    }

    public void Take(Signal signal, TimeSpan now, Outbox outbox)
    {
        NoticePause(now);
        switch (signal)
        {
            case GroupSignal.Due(_, var at):
                _timerAt = at == _timerAt ? TimeSpan.MaxValue : _timerAt;
                _worker?.Queue.ExpireLeases(now, outbox);
                break;
            case GroupSignal answer:
                _worker?.Queue.Take(answer, _state.Progress);
                break;
            case GroupCall.Join(_, var call, var settings):
                Join(settings, now);
                outbox.Add(new GroupEffect.Done(call));
                break;
            case GroupCall.Leave(_, var call, var grace) when _worker is not null:
                _worker.Leave(call, now + grace);
                (_isChanged, _isUrgent) = (true, true);
                break;
            case GroupCall.Fetch fetch when _worker is not null:
                _worker.Queue.Add(fetch, now);
                break;
            case GroupCall.Fetch fetch:
                outbox.Add(new GroupEffect.Fetched(fetch.Call, []));
                break;
            case GroupCall.Settle(_, var call, var settlements) when _worker is not null:
                outbox.Add(new GroupEffect.Done(
                    call, settlements.Count(each => _worker.Queue.Settle(each, now, outbox))));
                break;
            case GroupCall.Reset(_, var call, var progress):
                Replace(WithoutPastLosses(_state.Reset(draw(), progress)), call, outbox);
                break;
            case GroupCall.Reopen(_, var call, var messages, var letters):
                Replace(_state.Reopen(draw(), messages, letters), call, outbox);
                break;
            case GroupCall other:
                outbox.Add(new GroupEffect.Done(other.Call));
                break;
        }
    }

    public void Advance(TimeSpan now, Outbox outbox)
    {
        NoticePause(now);
        _isChanged |= _others.Expire(now);
        var due = _others.NextExpiry;
        if (_worker is { } worker)
        {
            due = Earlier(due, Work(worker, now, outbox));
        }

        if (NextStatusAt() <= now)
        {
            Report(now, outbox);

            // A worker without peers has left as soon as its last status is made.
            if (_worker is { Role: WorkerRole.None })
            {
                _worker.Proceed(_others, now, outbox);
            }
        }

        if (_worker is { HasLeft: true })
        {
            (_worker, _isChanged) = (null, true);
        }

        if (_isChanged)
        {
            _isChanged = false;
            Show(outbox);
        }

        due = Earlier(due, NextStatusAt());
        if (due < _timerAt)
        {
            _timerAt = due;
            outbox.After(due - now, new GroupSignal.Due(id, due));
        }
    }

    private static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private void Join(WorkerSettings settings, TimeSpan now)
    {
        if (_worker is null)
        {
            // Tokens of an earlier worker must not be valid. They stay exact as JSON numbers.
            _worker = new(id, self.Did, settings, (long)(draw() >> 12), now)
            {
                AwaitedVersion = _others.NextVersion,
            };
            (_lifetime, _askAt, _isUrgent, _isChanged) = (settings.Timeout, now, true, true);
        }
    }

    /// <summary>What was deleted before a group started is not a loss of that group.</summary>
    private GroupState WithoutPastLosses(GroupState state) =>
        state with { Exists = true, Lost = state.Lost.Union(_missing.Unhandled(state)) };

    private void Replace(GroupState state, CallId call, Outbox outbox)
    {
        (_state, _isChanged, _isUrgent) = (state, true, true);
        Show(outbox);
        outbox.Add(new GroupEffect.Done(call));
    }

    /// <summary>
    /// After this process was suspended, the others may have taken its buckets, and their statuses
    /// wait unread. It must neither go on nor take them for dead.
    /// </summary>
    private void NoticePause(TimeSpan now)
    {
        if (_worker is { } worker && now - _advancedAt > worker.Settings.Timeout / 2)
        {
            _others.Excuse(now - _advancedAt);
            worker.Claims.Renew(_others.NextVersion);
            (_isChanged, _isUrgent) = (true, true);
        }

        _advancedAt = now;
    }

    private TimeSpan Work(GroupWorker worker, TimeSpan now, Outbox outbox)
    {
        var (role, claims) = (worker.Role, worker.Claims);
        Follow(worker);
        var due = worker.Proceed(_others, now, outbox);
        if (worker.Role != role)
        {
            _state = _state.Exists || worker.Role != WorkerRole.Working
                ? _state
                : WithoutPastLosses(_state);
            (_isChanged, _askAt) = (true, now);
            Follow(worker);
        }

        _isUrgent |= (worker.Role, claims.Claimed, claims.Granted, worker.Declined)
            != (_own?.Role, _own?.Claims, _own?.Granted, _own?.Declined);
        var isLeaving = worker.Role is WorkerRole.Leaving or WorkerRole.None;
        return Earlier(due, worker.Queue.Serve(_state.Progress, isLeaving, now, outbox));
    }

    /// <summary>Brings claims and queues in line with what is known of the other workers.</summary>
    private void Follow(GroupWorker worker)
    {
        var (claims, queue) = (worker.Claims, worker.Queue);
        if (_isChanged)
        {
            worker.Declined =
                _missing.Declined(_state, _others.Workers, worker.Settings.RunsOnOneNode);
            claims.Assign(worker.Role == WorkerRole.Working, worker.Declined, _others.Workers);
            claims.Claim(_others.NextVersion, _others.Workers);
            queue.Rules.DoWorkersDiffer = _others.Workers.Any(w => w.Rules != worker.Rules);
        }

        queue.Follow(claims.Granted, _state.Epoch);
        if ((claims.Granted & ~queue.Open) != 0)
        {
            (_state, _isChanged, _isUrgent) = (queue.Finished.MoveInto(_state), true, true);
            queue.Follow(claims.Granted, _state.Epoch);
        }

        // A status always has all finished work, so a release never travels without its progress.
        claims.Release(queue.Open);
    }

    private TimeSpan NextStatusAt()
    {
        // A large status is sent less often, so that it takes a megabyte a second at most.
        var earliest = _sentAt + TimeSpan.FromMicroseconds(_others.BytesSent);
        return _isUrgent ? earliest + UrgentInterval
            : _worker is null ? TimeSpan.MaxValue
            : _worker.Queue.Finished.IsEmpty ? earliest + _worker.Heartbeat
            : earliest + Earlier(ProgressInterval, _worker.Heartbeat);
    }

    private void Report(TimeSpan now, Outbox outbox)
    {
        var asks = false;
        if (_worker is { } worker)
        {
            _state = worker.Queue.Finished.MoveInto(_state);
            if (worker.Role == WorkerRole.Working)
            {
                ReportLoss(worker, now, outbox);
            }

            asks = now >= _askAt
                && (worker.IsAwaitingAnswers || !_missing.Unreported(_state).IsEmpty);
            _askAt = asks ? now + worker.Heartbeat : _askAt;
        }

        _own = new(id.Name, self.Did, _others.NextVersion, _state)
        {
            Lifetime = _lifetime,
            Role = _worker?.Role ?? WorkerRole.None,
            WorkerName = _worker?.Settings.Name ?? "",
            Rules = _worker?.Rules ?? 0,
            Claims = _worker?.Claims.Claimed ?? 0,
            Granted = _worker?.Claims.Granted ?? 0,
            Declined = _worker?.Declined ?? 0,
            Asks = asks,
            Missing = _missing.Unhandled(_state),
        };
        _others.Send(_own, outbox);
        (_sentAt, _isUrgent, _isChanged) = (now, false, false);
        Show(outbox);
    }

    private void ReportLoss(GroupWorker worker, TimeSpan now, Outbox outbox)
    {
        if (_missing.FindLost(_state, _others, worker.Settings.Timeout, now)
            is { IsEmpty: false } lost)
        {
            var entries = Math.Min(lost.CountEntries(), long.MaxValue - _state.LostEntries);
            _state = _state with
            {
                Lost = _state.Lost.Union(lost),
                LostEntries = _state.LostEntries + entries,
            };
            outbox.Add(new GroupEffect.ReportLoss(id, entries));
        }
    }

    private void Show(Outbox outbox) => outbox.Add(new GroupEffect.Changed(new(
        id,
        _state,
        [.. _own is { Role: not WorkerRole.None } ? _others.Workers.Append(_own) : _others.Workers],
        _worker is { Role: WorkerRole.Working } worker ? ProblemsOf(worker) : GroupProblems.None)));

    private GroupProblems ProblemsOf(GroupWorker worker) =>
        (_others.Peers is { Members.IsEmpty: true, HasOthers: true } ? GroupProblems.Isolated : 0)
        | (_others.Workers.Any(w => w.Rules != worker.Rules) ? GroupProblems.RulesDiffer : 0)
        | ((_missing.Unreported(_state).Buckets & worker.Claims.Granted) != 0
            ? GroupProblems.MessagesMissing
            : 0)
        | (_others.IsProgressTruncated ? GroupProblems.ProgressTruncated : 0);
}
