using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Replicates one topic: admits what arrives, writes what is published, and gives both a place in
/// the order of delivery. One commit is stored at a time, and nothing is told before it is durable,
/// except for an entry that is pushed early (see <see cref="EarlyPushMark"/>).
/// </summary>
internal sealed class TopicReplica : IStateMachine
{
    private readonly GossipOptions _options;
    private readonly Did _self;
    private readonly TopicState _topic;
    private readonly PublishDeduplication _deduplication;
    private readonly ulong? _storedIncarnation;
    private readonly LocalLogs _own;
    private readonly KeyRotationWriter _rotation;
    private readonly Delivery _delivery;
    private readonly DeliveryStatus _status;
    private readonly ForkDetector _forks;
    private readonly EntryIngest _ingest;
    private readonly PolicyEnforcement _policy;
    private readonly LogReopening _reopening;
    private readonly TopicMesh _mesh;
    private readonly Lanes _lanes;
    private readonly TopicSync _sync;
    private readonly SlotTracer _tracer;
    private readonly PushPacing _pacing;
    private readonly ErasureSync _erasures;
    private readonly EntryValidator _rules;
    private readonly LocalAuthor _author;
    private readonly RollbackGuard _guard;
    private readonly LimitChoice _limits;
    private readonly MissedEntryReports _missed;

    /// <summary>Null in a durable topic.</summary>
    private readonly MemoryUpkeep? _memory;

    /// <summary>Null unless other nodes share the store.</summary>
    private readonly StoreFollower? _follower;
    private PendingCommit? _committing;
    private bool _isReplaced;

    /// <summary>The commit that waits for its erasures to be looked up.</summary>
    private TopicCommit? _prepared;
    private long _commits;

    /// <param name="record">What is stored.</param>
    /// <param name="self">This node.</param>
    /// <param name="signer">Its key.</param>
    /// <param name="options">Its settings.</param>
    /// <param name="draw">Returns random numbers.</param>
    /// <param name="former">The replica before a reload, of which peers notice nothing.</param>
    public TopicReplica(
        TopicRecord record, LocalNode self, ISigner signer, GossipOptions options, Func<ulong> draw,
        TopicReplica? former = null)
    {
        var author = new LocalAuthor(self, signer, draw);
        var rules = new EntryValidator(self.Network, record.Topic, signer);
        (_options, _self) = (options, self.Did);

        // Peers may hold more of a log than a memory topic has left, so it never continues one.
        _storedIncarnation = record.Name.IsInMemory ? null : record.OwnIncarnation;
        _topic = new(record) { PublicScope = options.ScopeOf(record.Name) };
        _deduplication = new(signer.DeriveSecret());
        _own = new(_topic, author, _deduplication);
        _rotation = new(_topic, author, _own);
        _delivery = new(_topic, record.Position) { SkippedTo = record.PositionGaps.Last };
        _status = new(_topic, _delivery, options, record.Logs);
        _forks = new(_topic, rules, _own);
        _ingest = new(_topic, rules, _forks, _delivery, _own);
        _policy = new(_topic, self);
        _reopening = new(_topic, _ingest, _forks);
        _mesh = former?._mesh ?? new(_topic.Id, options.Mesh, draw);
        _lanes = new(_topic, _mesh, rules, self.Did, options);
        (_rules, _author) = (rules, author);
        _erasures = new(_topic, rules, options, new(_topic.Id, options.Times.PullTimeout));
        _sync = new(_topic, options, _ingest, _lanes, new(_topic, rules), _erasures);
        _tracer = new(_topic, _delivery, _sync);
        _pacing = new(_topic.Id, options.Times.PushDelay, _lanes)
        {
            IsImmediate = CompanionTopics.SourceOfRequests(record.Name) is not null,
        };
        _guard = new(_topic, author, _own, _delivery, rules, _forks);
        _memory = record.Name.IsInMemory
            ? new(_topic, options, _delivery, _own, _lanes, _sync) { Stored = record.InMemory }
            : null;
        _limits = new(_topic, options, self.Did);
        _missed = new(_topic, hadDelivered: record.Position > 0);
        _follower = record.IsShared ? new(_topic, _delivery) : null;
        if (former is not null)
        {
            _sync.Pulls.Continue(former._sync.Pulls);
        }
    }

    /// <inheritdoc cref="LimitChoice.Declared"/>
    internal TopicLimits? DeclaredLimits
    {
        init => _limits.Declared = value;
    }

    /// <inheritdoc cref="MissedRevisions"/>
    internal NodeEvent[] Missed { private get; init; } = [];

    /// <inheritdoc cref="HistorySkipping.Needed"/>
    internal NeededPeriod? Needed
    {
        init => _sync.Pulls.History.Needed = value;
    }

    /// <inheritdoc cref="MissedEntryReports.WasJoinedEarlier"/>
    internal bool WasJoinedEarlier
    {
        init => _missed.WasJoinedEarlier = value;
    }

    /// <inheritdoc cref="AbsenceWatch.Awaited"/>
    internal IEnumerable<Did> AwaitedMembers
    {
        init => _memory?.Absence.Awaited.UnionWith(value);
    }

    /// <summary>Null if the stored logs can be continued without asking a peer.</summary>
    internal RollbackRisk? RollbackRisk
    {
        init => _guard.Risk = _memory is null ? value : null;
    }

    /// <summary>The facts of the last <see cref="Signal.FactsChanged"/>.</summary>
    public TopicFacts Facts => _topic.Facts;

    /// <summary>
    /// Tells which costly facts the step for a signal can use. Many steps can give up slots, so
    /// only those on the path of every entry do without <see cref="TopicFacts.AcceptsGaps"/>.
    /// </summary>
    public CostlyFacts FindNeededFacts(Signal signal, ClockReading now) => new(
        Gaps: signal is not (Signal.Publish or Signal.Stored
                or Signal.Received { Message: GossipMessage.Announcement })
            || _topic.Next.Missed > 0 || _sync.MayGiveUpSlots(now)
            || _sync.Pulls.History.MaySkipAfter(signal),
        Use: _sync.Pulls.History.AsksReaderAfter(signal, now),
        Claims: _guard.MayJudgeAfter(signal, isRotating: _rotation.IsDue));

    /// <summary>
    /// One step: takes the signal in, then passes the same stages whatever it was.
    /// </summary>
    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        if (signal is Signal.FactsChanged(var facts))
        {
            _topic.Facts = facts;
            return; // The step that needs them follows at once.
        }

        var before = _topic.Next.Entries.Count;
        _erasures.Hear(signal, now, outbox);
        Receive(signal, now, outbox);
        if (_isReplaced)
        {
            return;
        }

        _guard.Handle(signal, now, outbox);
        _memory?.Handle(signal, now, outbox);
        if (signal is Signal.Received received)
        {
            _tracer.Note(before, received);
        }

        if (signal is Signal.Publish { Key: null } && _committing is not null)
        {
            return; // It goes with the next commit, and nothing else has changed.
        }

        FollowPolicy(now, outbox); // The signal may have changed it.
        _lanes.Balance(now, outbox);
        _sync.Pulls.History.Advance();
        _topic.Next.AddMissed(LogTruncation.Lose(_topic, _sync.TakeUnserved(now)));
        _missed.Review(now);

        // A lookup reads what is stored, so it waits until all that it is about is.
        _topic.Lookups.WaitFor(_topic.Next.Entries.Count > 0 ? _commits + 1 : _commits);
        if (_committing is null)
        {
            Commit(now, outbox);
        }

        _erasures.Advance(now, outbox);
        _topic.Lookups.Release(_committing is null ? _commits : _commits - 1, outbox);
        _sync.Pulls.Ask(now, outbox);
        _topic.Logs.ReleaseUnchanged();
    }

    /// <summary>Commits what has arrived, with the entries of our own that wait.</summary>
    private void Commit(ClockReading now, Outbox outbox)
    {
        if (_topic.Next is { Touched.Count: 0, ChangesRights: false, ErasureSlots.Count: 0 }
            and { PositionGap: null, Shutdown: null, Forgotten.Count: 0, FollowsStart: false }
            && _topic.Next is { Skips.Count: 0, Follows: false }
            && !_own.HasWork && !_rotation.IsDue)
        {
            return;
        }

        Invariant.Holds(_committing is null, "a commit began while another one was running");
        if (_own.Policy.HasWork)
        {
            _guard.PrepareWrite(outbox);
        }

        _topic.Next.BeforeOwnPolicy ??= _own.Policy.HasWork ? _topic.Permissions : null;
        Write(_own.Policy, now, outbox);
        FollowPolicy(now, outbox); // It decides on the entries below, and under which log they go.
        _delivery.Advance(_topic.Next.Touched); // Our entries come after all that is delivered.
        if (_own.Content.HasWork && _guard.AllowsPublish(now, outbox)
            && _own.TryKeepTimesRising(now, outbox))
        {
            Write(_own.Content, now, outbox);
        }

        if (_rotation.IsDue)
        {
            _guard.PrepareWrite(outbox);
            foreach (var end in _rotation.Write(_delivery.Past, now, outbox))
            {
                if (end.Header.Seq < _topic.Permissions.RulingOn(end.Header.Log).End)
                {
                    Add(end, [], outbox);
                }
                else
                {
                    _topic.LearnWithoutSlot(end); // A successor has replaced this key.
                }
            }

            FollowPolicy(now, outbox); // What the old key was granted passes to the next.
            _delivery.Advance(_topic.Next.Touched);
        }

        _delivery.Headers.FinishCommit();
        var next = _topic.TakeNext();
        next.ErasureCommit = _topic.Erasures.Prepare(next, _author);
        Invariant.Holds(
            !next.IsEmpty || next is { Publishes: [], Closed: [], Floors: [], LastMissed: null },
            "a change would be reported without being stored");
        if (next is { IsEmpty: true, ErasureCommit: null })
        {
            Conclude(next, now, outbox);
            return;
        }

        _committing = next;
        if (next.ErasureCommit is { } erasures)
        {
            _pacing.Flush(outbox); // No payload may be sent after its erasure.
            _prepared = next.ToCommit(_topic, ++_commits, now);
            outbox.Add(erasures.Lookup);
            return;
        }

        next.IsPushed = _memory is null && _follower is null
            && next.AllowsEarlyPush && _sync.Subscribers.Count > 0 && _own.TryBeginEarlyPush();
        Persist(next.ToCommit(_topic, ++_commits, now), outbox);
        if (next.IsPushed)
        {
            Invariant.Holds(
                next is { Entries: [var only], Publishes: [var own], ChangesRights: false }
                    && only.Id == own.Entry.Id && _own.IsMarkStored,
                "an early push needs the stored mark, and a commit of one own entry");
            _pacing.Push(next.Written, mayWait: true, now.Elapsed, outbox);
        }
    }

    /// <summary>Writes the commit that waited for its erasures, unless nothing changes.</summary>
    private void Commit(Signal.ErasuresLookedUp found, ClockReading now, Outbox outbox)
    {
        Invariant.Holds(_prepared is not null, "erasures were looked up for no commit");
        var (next, erasures) = (_committing!, _committing!.ErasureCommit!);
        var commit = erasures.Complete(_prepared!, found, _rules, _forks, outbox);
        _prepared = null;
        if (next.IsEmpty && !erasures.HasChanges)
        {
            _committing = null;
            Conclude(next, now, outbox);
            return;
        }

        Persist(commit, outbox);
    }

    /// <summary>A node that only follows a shared store writes nothing to it.</summary>
    private void Persist(TopicCommit commit, Outbox outbox) => outbox.Add(new Effect.Persist(
        (_follower is null || !commit.OnlyFollows) && _own.TakeUnstored() is { } incarnation
            ? commit with { OwnIncarnation = incarnation }
            : commit));

    /// <summary>Concludes a commit to a shared store, with what other nodes have written.</summary>
    private void Conclude(PendingCommit stored, StoreNews news, ClockReading now, Outbox outbox)
    {
        // Own entries are told with their push, which may wait for more.
        if (news.HasWritten && stored is not { IsOwn: true, Publishes: not [] })
        {
            _lanes.TellSharers(_ => true, outbox);
        }

        if (_follower!.TryApply(stored, news, outbox))
        {
            Conclude(stored, now, outbox);
            _lanes.RelayFollowed(stored.FollowedEntries, outbox);
            return;
        }

        _isReplaced = true;
        outbox.Add(new Effect.Reload());
        _pacing.Flush(outbox);
        if (!news.IsRefused)
        {
            _pacing.Push(stored.Written, mayWait: false, now.Elapsed, outbox);
            CommitReport.Acknowledge(stored, _deduplication, outbox);
            CommitReport.RaiseEvents(stored, _topic.Name, outbox);
        }
    }

    /// <summary>Called when a commit is durable: only now is anybody told, in this order.</summary>
    private void Conclude(PendingCommit stored, ClockReading now, Outbox outbox)
    {
        Invariant.Holds(_committing is null, "a commit was reported while it was running");
        if (stored.Forgotten.Count > 0)
        {
            _status.Forget(stored.Forgotten);
        }

        _status.Take(stored.Logs);
        _status.Take(stored.FollowedLogs);
        if (stored.ChangesRights)
        {
            _policy.Show(outbox);
        }

        _delivery.Headers.Read(outbox);
        _status.Show(outbox); // Before the answer: a caller then finds its entry in the status.
        _topic.Advance(stored, outbox); // Before the push: a peer's head counts only after ours.
        Push(stored, now, outbox);
        CommitReport.Acknowledge(stored, _deduplication, outbox);
        stored.Followers.ForEach(call => outbox.Add(new Effect.Acknowledge(call, [])));
        if (stored.ChangesRights)
        {
            _policy.Tell(outbox);
            _mesh.Restate(outbox);
            _sync.Keep(_topic.Unconfirmed.Readers, outbox);
        }

        _sync.Judge(stored.Advanced, now, outbox);
        _sync.Pulls.History.RaiseFloors(stored);
        _guard.HiddenForks.SearchChangedLogs(stored, outbox);
        _memory?.Conclude(stored, now, outbox);
        _erasures.Resume(stored, now, outbox);
        CommitReport.RaiseEvents(stored, _topic.Name, outbox);
    }

    private void Receive(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                _missed.Start(now);
                Start(outbox);
                break;
            case Signal.ResendState:
                _topic.TellDurable(outbox);
                _policy.TellTerms(outbox);
                _status.TellMissing(outbox);
                _mesh.Restate(outbox);
                break;
            case Signal.Publish { Key: { } key } publish:
                _deduplication.Ask(publish, key, outbox);
                break;
            case Signal.Publish publish:
                _own.Content.Enqueue(publish);
                break;
            case Signal.PublishKeyLookedUp recalled when _deduplication.IsNew(recalled, outbox):
                _own.Content.Enqueue(recalled.Asked);
                break;
            case Signal.Govern(_, var call, PolicyCommand.Confirm(var who)):
                _topic.Unconfirmed.Confirm(who, call, outbox);
                break;
            case Signal.Govern govern:
                Govern(govern, now, outbox);
                break;
            case Signal.Skip skip:
                SlotSkipping.Skip(_topic, _delivery, skip, outbox);
                break;
            case Signal.Purge purge:
                LogTruncation.Purge(_topic, purge);
                break;
            case Imported imported:
                new ImportIngest(_topic, _ingest, _rules).Handle(imported, now, outbox);
                break;
            case Signal.Erase erase:
                _own.Erase(erase, outbox);
                break;
            case Signal.Trace(_, var call, var dot):
                outbox.Add(new Effect.ShowTrace(call, _tracer.Trace(dot)));
                break;
            case Signal.ListLanes(_, var call):
                outbox.Add(new Effect.ShowLanes(call, _lanes.Views));
                break;
            case Signal.Rotate rotate:
                _rotation.Ask(rotate, outbox);
                break;
            case Signal.FollowDue:
                _topic.Next.Follows = true;
                break;
            case Signal.Follow(_, var call):
                _topic.Next.Follows = true;
                _topic.Next.Followers.Add(call);
                break;
            case Signal.Received(var link, _, GossipMessage.Announcement, var bytes)
                when _lanes.SharesStore(link):
                _topic.Next.Follows = true;
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Received(var link, _, GossipMessage.Announcement said, var bytes):
                var before = _topic.Next.Entries.Count;
                var entries = _memory?.DistrustsPushes(now) == true || _sync.IsPaused(link)
                    ? []
                    : _lanes.Sort(link, said.Entries, now, outbox);
                _ingest.Take(link, entries, said.Proofs, bytes, outbox);
                _lanes.Relay(link, _topic.Next.EntriesFrom(before), outbox);
                break;
            case Signal.Received(var link, var from, GossipMessage.PolicyOffer offer, var bytes):
                TakeOffer(link, from, offer, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.FoundEqual(_, var digests):
                // The round has not compared policy entries that are not stored yet.
                if (_topic.Next.Policies.Count == 0 && _committing is not { Policies.Count: > 0 })
                {
                    _topic.Unconfirmed.Compare(digests);
                }

                break;
            case Signal.Received(var link, _, var said, var bytes) when ErasureSync.Takes(said):
                if (_sync.Subscribers.Contains(link) && _memory is null)
                {
                    _erasures.Take(link, said, now, outbox);
                }

                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Received { Message: GossipMessage.LogGuard } or Signal.ClaimDue
                or Signal.ReturnEntries or Signal.RolledBack or Signal.ForkSearchDue
                or Signal.MemoryDue or Signal.MemoryReclaimed:
                break;
            case Signal.ErasuresLookedUp found:
                Commit(found, now, outbox);
                break;
            case Signal.Received or Signal.DigestsReceived or Signal.PullExpired or Signal.Refetch
                or Signal.Subscribed or Signal.PeerDown or Signal.PeerRestrictions:
                _lanes.Hear(signal, now, outbox);
                _sync.Hear(signal, now, outbox);
                break;
            case Signal.PullDelayed(_, var link, var request):
                _sync.Pulls.Delay(link, request, now);
                break;
            case Signal.ErasurePullDelayed(_, var link):
                _erasures.Delay(link, now, outbox);
                break;
            case Signal.QuotaChecked(_, var isExceeded) quota:
                _policy.FollowQuota(isExceeded, outbox);
                _topic.IsFull = quota.IsFull;
                break;
            case Signal.KeepPassed(_, var keep):
                _own.ReleaseLastMessage(now.UnixMilliseconds - (long)keep.TotalMilliseconds);
                break;
            case Signal.LimitsDeclared(_, var limits):
                _limits.Declared = limits;
                _topic.Next.ChangesRights |= _limits.Update();
                break;
            case Signal.Trim trim:
                LogTruncation.Trim(_topic, trim.Floors);
                break;
            case Signal.TrimStep step:
                LogTruncation.Trim(_topic, step);
                break;
            case Signal.HeadersLookedUp found:
                TakeLookedUp(found, outbox);
                break;
            case Signal.HeadersLoaded loaded when !_own.Take(loaded):
                _delivery.Headers.AddLoaded(loaded.Log, loaded.Headers);
                break;
            case Signal.Stored(_, var number) { News: var news }:
                Invariant.Holds(number == _commits && _committing is not null, "stored twice");
                Invariant.Holds(_prepared is null, "a commit was stored before its erasures");
                var stored = _committing!;
                _committing = null;
                if (news is null)
                {
                    Conclude(stored, now, outbox);
                }
                else
                {
                    Conclude(stored, news, now, outbox);
                }

                break;
            case Signal.PushDue:
                _pacing.FlushIfDue(now.Elapsed, outbox);
                break;
            case Signal.AcksAwaited:
                _pacing.Await(now.Elapsed, outbox);
                break;
            case Signal.FastestPeersChanged(_, var peers):
                _pacing.Prefer(peers, outbox);
                break;
            case Signal.FlushPushes(_, var call):
                PrepareShutdown(call, outbox);
                break;
            case Signal.PublishKeyLookedUp or Signal.HeadersLoaded or Signal.PullDue
                or Signal.ErasuresLoaded or Signal.ErasurePageRead or Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    /// <summary>Pushes what waits, and lets the next start continue this node's logs.</summary>
    private void PrepareShutdown(CallId call, Outbox outbox)
    {
        _pacing.Flush(outbox);
        if (_own.EndEarlyPushes())
        {
            _topic.Next.Shutdown = call;
        }
        else
        {
            outbox.Add(new Effect.Acknowledge(call, []));
        }
    }

    /// <summary>Resumes after a start: delivers what was stored and not yet delivered.</summary>
    private void Start(Outbox outbox)
    {
        _limits.Update();
        _policy.Tell(outbox);
        _policy.Show(outbox);
        _own.Resume(_storedIncarnation, outbox);
        _guard.Start(outbox);
        _policy.Revoke(outbox);
        _topic.TellDurable(outbox);
        var pending =
            _topic.Logs.NotPacked.Where(log => !log.IsAllDelivered || _memory is not null);
        _topic.Next.Touched.UnionWith(pending.Select(log => log.Log));
        _topic.Next.FollowsStart = _topic.Logs.Count > 0;
        _status.Show(outbox);
        Array.ForEach(Missed, happened => outbox.Add(new Effect.RaiseEvent(happened)));
    }

    /// <summary>
    /// Takes a command. A replaced owner's revocation of a successor is applied before it gets its
    /// slot; it gets none while another successor's take-over stands.
    /// </summary>
    private void Govern(Signal.Govern asked, ClockReading now, Outbox outbox)
    {
        if (asked.Wish is PolicyCommand.SetTerms)
        {
            // The number of entries depends on the log.
            _guard.PrepareWrite(outbox);
        }

        if (_own.SignAsReplaced(asked, now, outbox) is not var (revocation, publishes))
        {
            _own.Govern(asked, outbox);
            return;
        }

        _topic.Next.BeforeOwnPolicy ??= _topic.Permissions;
        _topic.Learn(revocation);
        FollowPolicy(now, outbox);
        _topic.Next.Publishes.Add((revocation, publishes, 0));
        if (_topic.LogOf(revocation.Header.Log).CanGoOn)
        {
            _ingest.Hold(revocation, outbox);
        }
        else
        {
            _topic.LearnWithoutSlot(revocation);
            _own.Renounce(outbox);
        }
    }

    private void TakeOffer(
        Link link, Did from, GossipMessage.PolicyOffer offer, ClockReading now, Outbox outbox)
    {
        var known = _topic.Permissions;
        var accepted = _ingest.Take(link, offer, () => FollowPolicy(now, outbox), outbox);
        _topic.Unconfirmed.Note(from, accepted, known, _self);
    }

    private void TakeLookedUp(Signal.HeadersLookedUp found, Outbox outbox)
    {
        _topic.Lookups.Conclude(found.LookupReason);
        switch (found.LookupReason)
        {
            case LookupReason.OfClaim claim:
                _sync.Confirm(found, claim, outbox);
                break;
            case LookupReason.OfReopening:
                _reopening.Take(found, outbox);
                break;
            case LookupReason.OfHiddenFork search:
                _guard.HiddenForks.Continue(found, search, outbox);
                break;
            case LookupReason.OfRevocation revocation:
                _policy.Conclude(found, revocation);
                break;
            default:
                _forks.Conclude(found, _sync.Pulls, outbox);
                break;
        }
    }

    /// <summary>
    /// Applies the policy if it changed: revocations go with this commit, this node's own logs
    /// follow, and entries that waited are judged again. Others are told once that is durable.
    /// </summary>
    private void FollowPolicy(ClockReading now, Outbox outbox)
    {
        while (_topic.Policy.Settle())
        {
            _topic.Next.ChangesRights = true;
            _limits.Update();
            _policy.Revoke(outbox);
            _own.Follow(outbox);
            _topic.Erasures.Review();
            _topic.Next.Touched.UnionWith(_delivery.BlockedLogs);
            _ingest.Retry(outbox);
            _guard.FollowReturnedEntries(now, outbox);
            _reopening.Review();
        }

        _reopening.Continue();
    }

    /// <summary>Writes as much of what waits for this log as one commit holds.</summary>
    private void Write(LogWriter log, ClockReading now, Outbox outbox)
    {
        for (var bytes = 0; log.HasWork && bytes < _options.Sizes.CreditBytes;)
        {
            if (!_own.Answer(log, outbox))
            {
                var (entry, publishes) = log.Write(_delivery.Past, now, outbox);
                bytes += entry.Size;
                Add(entry, publishes, outbox);
            }
        }
    }

    private void Add(Entry own, ImmutableArray<Signal.Publish> publishes, Outbox outbox)
    {
        Invariant.Holds(!_guard.IsUndecided, $"{own.Dot} continues a log without a decision");
        _ingest.Hold(own, outbox);
        _delivery.DeliverOwn(own.Dot);
        var position = _topic.Next.Placements.FindLast(p => p.Dot == own.Dot).Position;
        Invariant.Holds(
            position > 0 || own.Header.IsPolicy || own.Header.IsEnd
                || _topic.Logs[own.Dot.Log].NextToDeliver < own.Dot.Seq,
            $"{own.Dot} depends on an entry that this node has not delivered");
        _topic.Next.Publishes.Add((own, publishes, position));
    }

    /// <summary>
    /// Pushes the entries that we wrote into the mesh, and sends proofs of forks to every
    /// subscriber. All that is stored is announced as heads, by <see cref="VersionVectors"/>.
    /// </summary>
    private void Push(PendingCommit stored, ClockReading now, Outbox outbox)
    {
        if (!stored.IsPushed)
        {
            _pacing.Push(stored.Written, mayWait: !stored.IsUrgent, now.Elapsed, outbox);
        }

        if (stored.Proofs.Count == 0)
        {
            return;
        }

        foreach (var message in Announcements.Of(_topic.Id, [], stored.Proofs))
        {
            _sync.Subscribers.ToList().ForEach(link => outbox.Send(link, message));
        }
    }
}
