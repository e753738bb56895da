namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// One consumer group on one node: its state, the statuses of the other nodes, and this node's
/// worker if it runs one. After each input, <see cref="Advance"/> does what has become possible.
/// </summary>
/// <remarks>
/// <para>
/// Workers must share a topic's messages and continue each other's work without a leader or a lock.
/// The messages are therefore divided into 64 buckets, and the nodes exchange signed statuses. A
/// status has the group's progress, the buckets that its worker claims, and the versions that its
/// node has seen of the other statuses. Progress is merged by union, so the order of arrival does
/// not matter. It can shrink only in a new <see cref="GroupEpoch"/>, as after a reset.
/// </para>
/// <para>
/// Each worker computes its share of the buckets from the statuses, by rendezvous hashing. It
/// starts on a bucket once every other live worker has seen its claim and does not claim that
/// bucket (<see cref="BucketClaims"/>). A status that releases a bucket includes the finished work,
/// so the next worker continues from there. A status that is not renewed expires, which frees the
/// buckets of a dead worker. A partition looks the same, so both sides can then handle a message.
/// See "Consumer groups" in ../README.md.
/// </para>
/// </remarks>
internal sealed class GroupReplica(
    GroupId id, LocalNode self, ISigner signer, Func<ulong> draw, SuspectTurn turn,
    EntryCache.Budget budget, Func<IEnumerable<(string Name, GroupState State)>> unregistered,
    ClockReading start)
{
    /// <summary>The work that a crash repeats. A status costs a signature and a commit.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>For a status that others wait for. Changes within it share one status.</summary>
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromMilliseconds(10);

    private readonly StatusExchange _others =
        new(id, self, signer, draw, start.UnixMilliseconds * 1000);

    private readonly OutsideProgress _outside =
        new(id, self.Did, (start.UnixMilliseconds * 1000) + 1);

    private readonly MissingMessages _missing = new();
    private GroupState _state = GroupState.None;

    /// <summary>The state of the last view, with what other seats have told since.</summary>
    private GroupState _withoutOwnChanges = GroupState.None;
    private GroupWorker? _worker;
    private GroupStatus? _own;
    private TopicCondition _condition;
    private TimeSpan _lifetime = WorkerSettings.DefaultTimeout;
    private TimeSpan _sentAt = start.Elapsed - UrgentInterval;
    private TimeSpan _askAt;
    private ClockReading _advancedAt = start;
    private TimeSpan _timerAt = TimeSpan.MaxValue;
    private bool _isUrgent;

    /// <summary>Whether the assignment and the view must be computed again.</summary>
    private bool _isChanged = true;

    /// <inheritdoc cref="StatusExchange.BytesHeld"/>
    public long BytesHeld => _others.BytesHeld;

    public GroupId Id => id;

    /// <summary>Whether all that is left of the group is the memory of its deletion.</summary>
    public bool IsDeleted => _state.IsDeleted && _worker is null;

    /// <inheritdoc cref="GroupState.DeletedIn"/>
    public long DeletedIn => _state.DeletedIn;

    public GroupState State => _state;

    public WorkQueue? Queue => _worker?.Queue;

    public bool IsHeld => _worker?.Hold is not null;

    /// <summary>Null unless the topic is in memory.</summary>
    public MemoryGroup? Memory { get; set; }

    /// <summary>The seats of the database that stores the progress; null without one.</summary>
    public GroupSeats? Seats { get; set; }

    public void Restore(GroupState stored, Outbox outbox)
    {
        var before = _state;
        Adopt(_state.Merge(stored), outbox);
        _isUrgent |= !ReferenceEquals(_state, before);
    }

    public void SetUnreadable(MessageFrontier messages) =>
        (_missing.Unreadable, _isChanged) = (messages, true);

    public void SetCondition(TopicCondition condition)
    {
        _condition = condition;
        _isChanged = true;
    }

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

    /// <inheritdoc cref="StatusExchange.Complete"/>
    public GroupStatus? Complete(
        GroupStatus status, (Link, TimeSpan) arrival, TimeSpan now, Outbox outbox) =>
        _others.Complete(status, arrival, (_state, _missing.Listed(_state)), now, outbox);

    public void RouteRequest(
        Did author, StatusRequest kind, Link from, TimeSpan now, Outbox outbox) =>
        _isUrgent |= _others.RouteRequest(author, kind, from, now, outbox);

    public void HandleStatus(
        GroupStatus status, GossipMessage.GroupReport report, (Link Link, Did Did) sender,
        ClockReading clock, Outbox outbox)
    {
        var now = clock.Elapsed;
        RecoverIfPaused(clock);
        var before = _others.Of(status.Node);
        if (before is null && _worker is not null && status.SeenOf(self.Did) == 0
            && _worker.Queue.Handled.CountIn(status, _others.SilentSince(status.Node))
                is > 0 and var duplicates)
        {
            _state = _state with { Duplicates = _state.Duplicates + duplicates };
        }

        var offered = Seats is { } seats
            ? _outside.Admit(status, sender.Did, _state, seats, outbox)
            : status.State;
        var hasOwnChanges = !ReferenceEquals(_state, _withoutOwnChanges);
        MergeFromPeer(offered, outbox);
        if (!hasOwnChanges && Seats?.Find(status.Node) is { HasOwnTables: false }
            && _state.Epoch == _withoutOwnChanges.Epoch)
        {
            _withoutOwnChanges = _state;
        }

        if (!ReferenceEquals(offered, status.State))
        {
            // The author does not list what it takes to be handled, so no loss would be reported.
            var unlisted = _missing.Unhandled(_state).Intersect(status.State.Progress);
            status = status with { Missing = status.Missing.Union(unlisted) };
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

    public void HandleSignal(Signal signal, ClockReading clock, Outbox outbox)
    {
        var now = clock.Elapsed;
        RecoverIfPaused(clock);
        switch (signal)
        {
            case GroupSignal.Due(_, var at):
                _timerAt = at == _timerAt ? TimeSpan.MaxValue : _timerAt;
                _worker?.Queue.ExpireLeases(clock, outbox);
                break;
            case GroupSignal.Flushed(_, var version):
                _worker?.Queue.WriteAhead.NoteFlushed(version);
                break;
            case GroupSignal.StartFound(_, var time, var skipped):
                _worker?.Start = _worker.Settings.HasStart ? new(time, draw(), skipped) : null;
                break;
            case GroupSignal.SeatsRead(_, var request):
                if (Seats is { } seats && _outside.NoteSeatsRead(_state, seats) is { } deferred)
                {
                    MergeFromPeer(deferred, outbox);
                }

                _worker?.NoteSeatsRead(request);
                _isChanged = true;
                break;
            case GroupSignal.OccupantsListed(_, var nodes):
                _worker?.NoteOccupants(nodes, now);
                break;
            case GroupSignal answer:
                if (answer is GroupSignal.PageRead read)
                {
                    Memory?.NoteRead(read.Page);
                }

                _worker?.Queue.Take(answer, _state.Progress, clock);
                break;
            case GroupCall.Join(_, var call, var settings):
                Join(settings, now);
                outbox.Add(new GroupEffect.Done(call));
                break;
            case GroupCall.Leave(_, var call, var grace) when _worker is not null:
                _worker.Leave(call, now + grace);
                (_isChanged, _isUrgent) = (true, true);
                break;
            case GroupCall.WaitForWork wait when _worker is not null:
                _worker.Queue.Add(wait);
                break;
            case GroupCall.Fetch fetch when _worker is not null:
                _worker.Queue.Add(fetch, now);
                break;
            case GroupCall.Fetch fetch:
                outbox.Add(new GroupEffect.Fetched(fetch.Call, []));
                break;
            case GroupCall.Settle(_, var call, var settlements) when _worker is not null:
                outbox.Add(new GroupEffect.Done(
                    call, settlements.Count(each => _worker.Queue.Settle(each, clock, outbox))));
                break;
            case GroupCall.Reset(_, var call, var skipped) { IsProvisional: true }:
                var created = _state.Create(new(clock.UnixMilliseconds, draw(), skipped));
                ReplaceState(_state.Exists ? _state : created, call, outbox);
                break;
            case GroupCall.Reset(_, var call, var progress) { Letters: var letters }:
                // A memory topic forgets logs, which a start would keep.
                var epoch = draw();
                var reset = _state.Discard(letters).Reset(
                    epoch, progress,
                    Memory is null ? new(clock.UnixMilliseconds, epoch, progress) : null);
                ReplaceState(WithoutPastLosses(reset), call, outbox);
                break;
            case GroupCall.Reopen(_, var call, var messages, var letters) when !_state.IsDeleted:
                ReplaceState(_state.Reopen(draw(), messages, letters), call, outbox);
                break;
            case GroupCall.Discard(_, var call, var letters):
                ReplaceState(_state.Discard(letters), call, outbox);
                break;
            case GroupCall.Command(_, var call, var command) when _state.Exists:
                ReplaceState(_state.With(command), call, outbox);
                break;
            case GroupCall.Pause(_, var call, var run, var isPaused):
                var pauses = _state.Pauses.With(run, isPaused, clock.UnixMilliseconds);
                ReplaceState(_state with { Pauses = pauses }, call, outbox);
                break;
            case GroupCall.Delete delete:
                Delete(delete, clock, outbox);
                break;
            case GroupCall other:
                outbox.Add(new GroupEffect.Done(other.Call));
                break;
        }
    }

    public void Advance(ClockReading clock, Outbox outbox)
    {
        var now = clock.Elapsed;
        RecoverIfPaused(clock);
        _isChanged |= _others.Expire(now);
        var due = _others.NextExpiry;
        if (Memory is { } memory)
        {
            AdvanceInMemory(memory, now);
        }

        if (_worker is { } worker)
        {
            due = Earlier(due, AdvanceWorker(worker, clock, outbox));
            due = IsHeld ? due : Earlier(due, CheckForStalls(worker, now));
        }

        if (NextStatusAt() <= now)
        {
            SendStatus(clock, outbox);

            // A worker without peers has left as soon as its last status is made.
            if (_worker is { Role: WorkerRole.None })
            {
                _worker.Proceed(_others, !_state.Exists, now, outbox);
            }
        }

        if (_worker is { HasLeft: true })
        {
            Invariant.Holds(
                _worker.Queue.Open == 0, "a worker closes its buckets before it leaves");
            (_worker, _isChanged) = (null, true);
        }

        if (_isChanged)
        {
            _isChanged = false;
            ReportView(outbox);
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
            var queue = new WorkQueue(id, settings, (long)(draw() >> 12), turn, budget);
            _worker = new(id, self.Did, settings, queue, now, readsSeats: Seats is not null)
            {
                AwaitedVersion = _others.NextVersion,
            };
            (_lifetime, _askAt, _isUrgent, _isChanged) = (settings.Timeout, now, true, true);
        }
    }

    private void Delete(GroupCall.Delete call, ClockReading clock, Outbox outbox)
    {
        string[] workers =
        [
            .. _others.Workers.Select(other => other.ShownName)
                .Append(IsHeld ? null
                    : _own is { Role: not WorkerRole.None } ? _own.ShownName
                    : _worker?.Settings.Name)
                .OfType<string>().Order(StringComparer.Ordinal),
        ];
        if (workers.Length == 0)
        {
            var deleted = _state.Discard(call.Letters).Delete(clock.UnixMilliseconds);
            ReplaceState(deleted, call.Call, outbox);
            return;
        }

        outbox.Add(new Effect.Decline(call.Call, "group-in-use",
            $"The consumer group '{id.Name}' still has workers: {string.Join(", ", workers)}. Stop "
            + "them first. A worker that was killed, or that served HTTP clients, is listed for "
            + "some seconds longer."));
    }

    private void MergeFromPeer(GroupState offered, Outbox outbox)
    {
        var (merged, isComplete) = _state.MergeWithinLimits(offered);
        Adopt(merged, outbox);
        if (!isComplete)
        {
            outbox.Refuse(RefusalCode.LimitReached, $"group '{id.Name}' has too many logs");
        }
    }

    /// <param name="merged">This node's state, merged with that of another one.</param>
    /// <param name="outbox">Gets the warnings.</param>
    private void Adopt(GroupState merged, Outbox outbox)
    {
        if (merged.Epoch.TakesBackStartOf(_state.Epoch))
        {
            outbox.Add(new GroupEffect.Warn(id, GroupWarning.StartTakenBack));
        }

        _state = merged.IsDeleted ? ReviveIfInUse(merged, outbox) : merged;
        _isChanged = true;
    }

    /// <summary>
    /// The node that deleted the group may not have heard of a running worker, which must neither
    /// stop nor start over.
    /// </summary>
    private GroupState ReviveIfInUse(GroupState deleted, Outbox outbox)
    {
        if (_worker is not { Role: WorkerRole.Working })
        {
            return deleted;
        }

        _isUrgent = true;
        outbox.Add(new GroupEffect.Warn(id, GroupWarning.Revived));
        return _worker.Queue.MoveInto(_state).Revive(deleted.Epoch);
    }

    /// <summary>What was deleted before a group started is not a loss of that group.</summary>
    private GroupState WithoutPastLosses(GroupState state) =>
        state with { Lost = state.Lost.Union(_missing.Unhandled(state)) };

    private void ReplaceState(GroupState state, CallId call, Outbox outbox)
    {
        Invariant.Holds(
            !_state.Exists || state.Epoch.Replaces(_state.Epoch)
                || ReferenceEquals(state.Progress, _state.Progress),
            "a decision changes the progress only in a new epoch");
        (_state, _isChanged, _isUrgent) = (state, true, true);
        ReportView(outbox);
        outbox.Add(new GroupEffect.Done(call));
    }

    /// <summary>
    /// After this process was suspended, the others may have taken its buckets, and their statuses
    /// wait unread. It must neither go on nor take them for dead.
    /// </summary>
    private void RecoverIfPaused(ClockReading now)
    {
        if (_worker is { } worker
            && PauseHistory.MeasureGap(_advancedAt, now) > worker.Settings.Timeout / 2)
        {
            _others.Excuse(now.Elapsed - _advancedAt.Elapsed);
            worker.Claims.Renew(_others.NextVersion);
            (_isChanged, _isUrgent) = (true, true);
        }

        _advancedAt = now;
    }

    private void AdvanceInMemory(MemoryGroup memory, TimeSpan now)
    {
        var awaitsProgress = memory.AwaitsProgress(_others, _lifetime, now);
        _worker?.Queue.AwaitsProgress = awaitsProgress;
        var before = _state;
        memory.Follow(_state, now);

        // Otherwise the logs would be forgotten before a worker returns to count their losses.
        if (_worker?.Role is null or WorkerRole.Joining
            && _others.Workers.All(other => other.Role == WorkerRole.Joining))
        {
            AddLoss(memory.FindLost(_state, TimeSpan.Zero, now));
        }

        _state = memory.Sweep(_state, _worker?.Claims.Granted ?? 0, now);
        _isChanged |= !ReferenceEquals(_state, before);
    }

    private TimeSpan AdvanceWorker(GroupWorker worker, ClockReading clock, Outbox outbox)
    {
        if (WorkerHold.Find(worker.Settings, _state, unregistered) is var hold
            && hold != worker.Hold)
        {
            worker.SetHold(hold, _others.NextVersion, clock.Elapsed);
            (_isChanged, _isUrgent, _askAt) = (true, true, clock.Elapsed);
        }

        var (role, claims, queue, now) = (worker.Role, worker.Claims, worker.Queue, clock.Elapsed);
        UpdateClaimsAndQueue(worker, clock);
        var due = worker.Proceed(_others, !_state.Exists, now, outbox);
        if (worker.Role != role)
        {
            if (worker.Role == WorkerRole.Working)
            {
                BeginWork(worker, clock);
            }

            (_isChanged, _askAt) = (true, now);
            UpdateClaimsAndQueue(worker, clock);
        }

        if (worker.Role == WorkerRole.Working)
        {
            UpdateGroupTypes(queue.OtherTypes, now, outbox);

            // The record of the former application can arrive after the worker has begun.
            if (worker.Settings.Owner is { } own && _state.Owner?.Admits(own.Application) == false)
            {
                _state = _state with { Owner = _state.Owner.UpdatedBy(own) };
            }
        }

        worker.ReadSeatsIfNeeded(draw, outbox);
        var isLeaving = worker.Role is WorkerRole.Leaving or WorkerRole.None;
        due = Earlier(due, queue.WriteAhead.Confirm(_others, now));
        due = Earlier(due, queue.Serve(_state.Progress, isLeaving, now, outbox));
        if (IsHeld)
        {
            // Handlers that were running when the hold began must not take messages from the owner.
            queue.Finished.Clear();
        }

        _isUrgent |= queue.WriteAhead.IsRequested
            || (worker.ReportedRole, claims.Claimed, claims.Granted, worker.Declined, _condition)
                != (_own?.Role, _own?.Claims, _own?.Granted, _own?.Declined, _own?.Condition)
            || (worker.IsPaused, worker.IsPausedAlone) != (_own?.IsPaused, _own?.IsPausedAlone);
        return due;
    }

    /// <summary>Returns when it should be called again.</summary>
    private TimeSpan CheckForStalls(GroupWorker worker, TimeSpan now)
    {
        var detector = worker.Detector;
        if (now >= detector.EarliestCheck)
        {
            var missing = _missing.Unreported(_state).Buckets;
            var paused = worker.IsPaused
                ? MessageRange.AllBuckets
                : worker.Claims.PinnedTo(_others.Workers.Where(other => other.IsPaused));
            _isUrgent |= detector.Check(
                worker.Claims.Granted, paused, missing, _condition, _others.Workers, now);
        }

        return detector.LatestCheck;
    }

    private void BeginWork(GroupWorker worker, ClockReading clock)
    {
        var isNew = !_state.Exists;
        if (isNew)
        {
            var start = worker.Start is { } found
                ? found with { IsConfirmed = !_others.Peers.Members.IsEmpty }
                : GroupStart.AtOldest(clock.UnixMilliseconds);
            _state = WithoutPastLosses(_state.Create(start));
        }

        if (worker.Settings.Owner is { } own)
        {
            var first = own with { Time = clock.UnixMilliseconds, IsFounder = isNew };
            _state = _state with { Owner = _state.Owner?.UpdatedBy(own) ?? first };
        }

        worker.Queue.OtherTypes.Recall(_state.Types.Selection, clock.Elapsed);
    }

    private void UpdateGroupTypes(OtherWorkersTypes types, TimeSpan now, Outbox outbox)
    {
        if (types.Expire(now))
        {
            _isChanged = true;
            outbox.Add(new GroupEffect.Warn(id, GroupWarning.TypesForgotten));
        }

        if (types.TakeChange() is { } all && all != _state.Types.Selection)
        {
            _state = _state with { Types = new(_state.Types.Version + 1, all) };
            _isChanged = true;
        }
    }

    /// <summary>Brings claims and queues in line with what is known of the other workers.</summary>
    private void UpdateClaimsAndQueue(GroupWorker worker, ClockReading clock)
    {
        var (claims, queue) = (worker.Claims, worker.Queue);
        if (_isChanged)
        {
            worker.Declined =
                _missing.Declined(_state, _others.Workers, worker.Settings.RunsOnOneNode);
            worker.Obey(_state.Pauses);
            worker.IsStandingBy = Standby.IsRequired(worker.Settings, _condition, _others.Workers);
            claims.Assign(
                worker.ReportedRole == WorkerRole.Working, worker.Declined, _others.Workers);
            claims.Claim(_others.NextVersion, _others.Workers);
            queue.Rules.DoWorkersDiffer = _others.Workers.Any(w => w.Rules != worker.Rules);

            // Another application's worker is about to be held, so no message waits for its types.
            var owner = _state.Owner ?? worker.Settings.Owner;
            queue.OtherTypes.Follow(
                _others.Workers.Where(
                    other => other.Application.Length == 0 || owner is null
                        || owner.Admits(other.Application)),
                clock.Elapsed);
        }

        queue.Follow(claims, _state, clock);
        if ((claims.Granted & ~queue.Open) != 0)
        {
            (_state, _isChanged, _isUrgent) = (queue.MoveInto(_state), true, true);
            queue.Follow(claims, _state, clock);
        }

        claims.Release(queue.Open);
        Invariant.Holds(
            claims.Granted == 0 || worker.ReportedRole == WorkerRole.Working,
            "only a working worker is granted buckets");
    }

    private TimeSpan NextStatusAt()
    {
        // A large status is sent less often, so that it takes a megabyte a second at most.
        // For the short time in which handlers wait for each status, it may take ten.
        var bytesPerMicrosecond = _worker is { Queue.WriteAhead.IsRequested: true } ? 10 : 1;
        var earliest = _sentAt + TimeSpan.FromMicroseconds(_others.BytesSent / bytesPerMicrosecond);
        var heartbeat = _worker?.Settings.Heartbeat ?? default;
        return _isUrgent ? earliest + UrgentInterval
            : _worker is null ? TimeSpan.MaxValue
            : _worker.Queue.HasNews ? earliest + Earlier(ProgressInterval, heartbeat)
            : earliest + heartbeat;
    }

    private void SendStatus(ClockReading clock, Outbox outbox)
    {
        var (now, asks) = (clock.Elapsed, false);
        if (_worker is { } worker)
        {
            _state = worker.Queue.MoveInto(_state);
            if (worker.Role == WorkerRole.Working)
            {
                ReportLoss(worker, now, outbox);
            }

            asks = now >= _askAt
                && (worker.IsAwaitingAnswers || !_missing.Unreported(_state).IsEmpty);
            _askAt = asks ? now + worker.Settings.Heartbeat : _askAt;
            asks |= worker.Queue.WriteAhead.IsRequested;
        }

        _own = new(id.Name, self.Did, _others.NextVersion, Memory?.ToTell(_state) ?? _state)
        {
            Lifetime = _lifetime,
            Role = _worker?.ReportedRole ?? WorkerRole.None,
            Condition = _condition,
            WorkerName = _worker?.Settings.Name ?? "",
            Run = _worker?.Settings.Run ?? 0,
            NodeName = _worker?.Settings.NodeName,
            IsPaused = _worker?.IsPaused == true,
            IsPausedAlone = _worker?.IsPausedAlone == true,
            Application = _worker?.Settings.Owner?.Application ?? "",
            Rules = _worker?.Rules ?? 0,
            Types = _worker?.Settings.Types,
            Claims = _worker?.Claims.Claimed ?? 0,
            Granted = _worker?.Claims.Granted ?? 0,
            Declined = _worker?.Declined ?? 0,
            Stuck = _worker?.Detector.OwnBuckets ?? 0,
            Stalls = _worker?.Detector.Own ?? [],
            Asks = asks,
            Missing = _missing.Listed(_state),
        };
        Invariant.Holds(
            _worker?.Queue is not { } queue || (!queue.HasNews && (queue.Open & ~_own.Claims) == 0),
            "a status has all finished work, and releases no open bucket");
        _others.Send(_own, now, outbox);
        (_sentAt, _isUrgent, _isChanged) = (now, false, false);
        ReportView(outbox);
        _worker?.Queue.WriteAhead.NoteSent(_own.Version, now, outbox);
    }

    private void ReportLoss(GroupWorker worker, TimeSpan now, Outbox outbox)
    {
        var lost = Memory?.FindLost(_state, worker.Settings.Timeout, now)
            ?? _missing.FindLost(_state, _others, worker.Settings.Timeout, now);
        if (!lost.IsEmpty)
        {
            var entries = AddLoss(lost);
            outbox.Add(new GroupEffect.ReportLoss(id, entries));
        }
    }

    /// <summary>Returns the number of entries that it has counted.</summary>
    private long AddLoss(MessageFrontier lost)
    {
        var entries = Math.Min(lost.CountEntries(), long.MaxValue - _state.LostEntries);
        _state = lost.IsEmpty ? _state : _state with
        {
            Lost = _state.Lost.Union(lost),
            LostEntries = _state.LostEntries + entries,
        };
        return entries;
    }

    private void ReportView(Outbox outbox)
    {
        var workers =
            _own is { Role: not WorkerRole.None } ? _others.Workers.Append(_own) : _others.Workers;
        var problems = _worker is { Role: WorkerRole.Working } worker
            ? ProblemsOf(worker)
            : GroupProblems.None;
        outbox.Add(new GroupEffect.Changed(new(id, _state, [.. workers], problems)
        {
            Stalls = _worker?.Detector.Stalls ?? [],
            Hold = _worker?.Hold,
            IsFromOtherSeats = ReferenceEquals(_state, _withoutOwnChanges),
        }));
        _withoutOwnChanges = _state;
    }

    private GroupProblems ProblemsOf(GroupWorker worker) =>
        (_others.Peers.IsIsolated ? GroupProblems.Isolated : 0)
        | (_others.Workers.Any(w => w.Rules != worker.Rules) ? GroupProblems.RulesDiffer : 0)
        | ((_missing.Unreported(_state).Buckets & worker.Claims.Granted) != 0
            ? GroupProblems.MessagesMissing
            : 0)
        | (_others.IsProgressTruncated ? GroupProblems.ProgressTruncated : 0)
        | worker.Queue.OtherTypes.Problems
        | (worker.Queue.HasSuspects ? GroupProblems.SuspectsRunAlone : 0);
}
