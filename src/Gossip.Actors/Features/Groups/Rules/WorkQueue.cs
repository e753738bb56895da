using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Opens and closes a worker's buckets, answers fetches with the messages that the
/// <see cref="MessagePicker"/> chooses, and takes acknowledgements and failures.
/// </summary>
internal sealed class WorkQueue
{
    private const string GivenUpError = "An operator has given up on the message.";

    /// <summary>How long a fetch may exceed its wait, while its message is read again.</summary>
    private static readonly TimeSpan ReloadPatience = TimeSpan.FromSeconds(1);

    /// <summary>The least delay of a message that could not be tried.</summary>
    private static readonly TimeSpan PostponeTime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PollInterval = MessagePicker.AgreementInterval;

    private readonly GroupId _group;
    private readonly WorkerSettings _settings;
    private readonly SuspectTurn _turn;
    private readonly EntryCache _cache;
    private readonly BucketReader _reader;
    private readonly MessagePicker _picker;
    private readonly RetryPace _pace;
    private readonly HandlerPool _pool;
    private readonly List<BucketQueue> _buckets = [];
    private readonly Dictionary<long, QueuedMessage> _leases = [];
    private readonly List<GivenBatch> _batches = [];
    private readonly Queue<(GroupCall.Fetch Fetch, TimeSpan Until)> _fetches = [];
    private readonly List<CallId> _waitsForWork = [];

    /// <summary>Closed buckets whose last record is not in the state yet.</summary>
    private readonly List<BucketQueue> _closed = [];

    /// <summary>Answers to fetches that wait until their records are safe.</summary>
    private readonly List<Answer> _answers = [];

    /// <summary>The suspect for which all other messages wait, and until when they do.</summary>
    private (GroupDelivery Delivery, TimeSpan Until)? _alone;

    /// <summary>The suspect that waits for the running messages. No other is given out.</summary>
    private QueuedMessage? _nextAlone;

    private ClockReading _followedAt;
    private (FailureCommands Commands, TimeSpan At) _obeyed = (FailureCommands.None, default);
    private long _token;

    /// <param name="group">The group.</param>
    /// <param name="settings">The worker's settings.</param>
    /// <param name="firstToken">Tokens are counted from here.</param>
    /// <param name="turn">Is shared by all groups of the node.</param>
    /// <param name="budget">Is shared by all groups of the node.</param>
    public WorkQueue(
        GroupId group, WorkerSettings settings, long firstToken, SuspectTurn turn,
        EntryCache.Budget budget)
    {
        (_group, _settings, _token, _turn) = (group, settings, firstToken, turn);
        (_pool, _pace) = (settings.SharedPool ?? new(), new(settings.Handlers));
        (WriteAhead, OtherTypes) = (new(group, settings.Heartbeat), new(settings));
        Rules = new(settings.Filter, Finished, Handled);
        _cache = new(budget, settings.ReadAheadBytes);
        _reader = new(group, firstToken, _cache);
        _picker = new(settings, _buckets, Rules, OtherTypes, _pace, _pool)
        {
            KeepsBucketsInOrder = settings.RunsOnOneNode || Buckets.AreKeylessIn(group.Name),
        };
    }

    public FinishedRanges Finished { get; } = new();

    public DeliveryRules Rules { get; }

    public RecentMessages Handled { get; } = new();

    public WriteAhead WriteAhead { get; }

    public OtherWorkersTypes OtherTypes { get; }

    public bool HasSuspects => _buckets.Exists(static bucket => bucket.Attempts.HasSuspects);

    /// <summary>Whether there is progress or a record that the state does not have yet.</summary>
    public bool HasNews => !Finished.IsEmpty || _closed.Count > 0
        || _buckets.Exists(static bucket => bucket.Attempts.IsChanged);

    /// <summary>The buckets that have a queue. Their claims must not be released.</summary>
    public ulong Open { get; private set; }

    /// <summary>Whether no message may be given out, because it may be finished already.</summary>
    public bool AwaitsProgress { get; set; }

    public IReadOnlyList<BucketQueue> OpenBuckets => _buckets;

    /// <summary>The batches of which not all messages are settled, the oldest first.</summary>
    public IReadOnlyList<GivenBatch> Batches => _batches;

    /// <summary>Includes those of other topics that share the handlers.</summary>
    public long MessagesFinished => _pool.MessagesFinished;

    /// <inheritdoc cref="BucketReader.ReadingSince"/>
    public TimeSpan? ReadingSince => _reader.ReadingSince;

    /// <summary>Whether a suspect of any group runs alone, or waits to do so.</summary>
    public bool IsPaused(TimeSpan now) => _turn.IsTaken(now);

    /// <summary>Whether messages are given out, other than those that seem to hang.</summary>
    public bool IsBusy(TimeSpan now) =>
        _batches is [.., var newest] && now < newest.GivenAt + _settings.AloneTime;

    public void ExcuseSuspects() => _buckets.ForEach(bucket => bucket.Attempts.Excuse());

    /// <summary>Opens the granted buckets, and closes each other one once it is idle.</summary>
    public void Follow(BucketClaims claims, GroupState state, ClockReading clock)
    {
        var (granted, epoch, now) = (claims.Granted, state.Epoch, clock.Elapsed);
        _followedAt = clock;
        foreach (var bucket in _buckets)
        {
            if (!Buckets.Has(granted, bucket.Number) || !bucket.Epoch.Is(epoch))
            {
                bucket.ClosingSince ??= now;
                if (bucket.Leases > 0 && !bucket.Epoch.Is(epoch) && epoch.Continues(bucket.Epoch))
                {
                    bucket.ContinueIn(epoch);
                }
            }

            bucket.IsServing = bucket.ClosingSince is not { } since
                || (Buckets.Has(claims.Kept, bucket.Number) && bucket.Epoch.Is(epoch)
                    && AwaitsSlowMessage(bucket, since, now));
            Invariant.Holds(
                !bucket.IsServing || Buckets.Has(granted | claims.Kept, bucket.Number),
                "a worker serves only the buckets that it holds");
        }

        for (var i = _answers.Count - 1; i >= 0; i--)
        {
            if (IsOutdated(_answers[i], state.Progress))
            {
                TakeBack(_answers[i], now);
                _answers.RemoveAt(i);
            }
        }

        for (var i = _buckets.Count - 1; i >= 0; i--)
        {
            var bucket = _buckets[i];
            if (bucket is { ClosingSince: not null, Leases: 0 })
            {
                bucket.IsServing = false;
                bucket.Close();
                _buckets.RemoveAt(i);
                _closed.Add(bucket);
                Open &= ~Buckets.Bit(bucket.Number);
            }
        }

        // A bucket that was idle may have progress that is not in the state yet. If it opened now,
        // it would read those messages again.
        if ((granted & ~Open) != 0 && !HasNews)
        {
            OpenBucketsOf(granted & ~Open, state, clock);
        }

        if (state.Commands is { All.IsEmpty: false } commands
            && (!ReferenceEquals(commands, _obeyed.Commands) || now >= _obeyed.At + PollInterval))
        {
            _obeyed = (commands, now);
            _buckets.ForEach(bucket => Obey(commands, bucket));
        }
    }

    /// <summary>Adds the progress and the records together, since each refers to the other.
    /// </summary>
    public GroupState MoveInto(GroupState state)
    {
        state = Finished.MoveInto(state);
        var records = state.Records.All.ToBuilder();
        foreach (var bucket in _closed.Concat(_buckets))
        {
            if (!state.Epoch.Continues(bucket.Epoch))
            {
                bucket.Attempts.ForgetAttempts();
            }

            var isHeld = bucket.IsAbandoned || Buckets.Has(Open, bucket.Number);
            records[bucket.Number] = bucket.Attempts.Write(state, isHeld);
        }

        _closed.Clear();
        var written = new BucketRecords(records.MoveToImmutable());
        return written == state.Records ? state : state with { Records = written };
    }

    public void Take(GroupSignal answer, MessageFrontier progress, ClockReading now) =>
        _reader.Take(answer, _buckets, progress, now);

    public void Add(GroupCall.Fetch fetch, TimeSpan now) =>
        _fetches.Enqueue((fetch, now + fetch.Wait));

    public void Add(GroupCall.WaitForWork wait) => _waitsForWork.Add(wait.Call);

    /// <summary>Returns false if the token is unknown, for example because it expired.</summary>
    public bool Settle(Settlement settlement, ClockReading clock, Outbox outbox)
    {
        if (!_leases.TryGetValue(settlement.Token, out var message))
        {
            return false;
        }

        var (bucket, batch, now) = (message.Bucket, message.Batch!, clock.Elapsed);
        var (wasDeadLetter, began) = (message.IsBecomingDeadLetter, batch.ActiveAt);
        var content = message.Given;
        EndLease(settlement.Token, settlement.Outcome, now);
        switch (settlement.Outcome)
        {
            case DeliveryOutcome.Handled:
                bucket.Finish(message);
                Handled.Add(message.Place.Log, message.Place.Slot, bucket.Number, now);
                _pool.MessagesFinished++;
                break;

            // A busy handler returns the rest of its batch untried, but never the first message.
            case DeliveryOutcome.Returned when settlement.Token == batch.FirstToken:
                message.NoteWait(StallCause.Retried, began);
                break;
            case DeliveryOutcome.Postponed:
                message.NoteWait(StallCause.Retried, began);
                var delay = Earlier(now - message.Wait!.Value.Since, _settings.RetryDelayMax);
                delay = delay < PostponeTime ? PostponeTime : delay;
                bucket.Attempts.Postpone(message, delay, settlement.Error, clock);
                bucket.Delay(message, now + delay, isRetry: true);
                break;
            case DeliveryOutcome.LeftToOthers:
                message.LeftFor = OtherTypes.Wanted;
                break;
            case DeliveryOutcome.Removed:
                bucket.ClosingSince ??= now;
                bucket.Delay(message, TimeSpan.MaxValue, isRetry: true);
                break;
            case DeliveryOutcome.Failed when wasDeadLetter:
                message.NoteWait(StallCause.Store, now);
                bucket.Delay(message, now + _settings.RetryDelayMax, isRetry: true);
                break;
            case DeliveryOutcome.Failed:
                message.NoteWait(StallCause.Retried, began);
                Fail(message, content!, settlement, clock, outbox);
                break;
        }

        return true;
    }

    /// <summary>
    /// Stops waiting for the messages that are given out. Their buckets are left as after a crash,
    /// because a handler that shuts its process down never returns either.
    /// </summary>
    public void Abandon(TimeSpan now)
    {
        foreach (var message in _leases.Values)
        {
            message.Bucket.EndLease(message);
            message.Bucket.IsAbandoned = true;
        }

        _leases.Clear();
        _batches.Clear();
        EndTurn(now);
    }

    /// <summary>Fails the first unacknowledged message of a bucket, and returns the rest.</summary>
    public void ExpireLeases(ClockReading now, Outbox outbox)
    {
        foreach (var batch in _batches.FindAll(batch => batch.Deadline <= now.Elapsed))
        {
            var failed = new HashSet<BucketQueue>();
            var token = batch.FirstToken;
            foreach (var message in batch.Messages)
            {
                var outcome = message.Batch == batch && failed.Add(message.Bucket)
                    ? DeliveryOutcome.Failed
                    : DeliveryOutcome.Returned;
                Settle(new(token++, outcome, "It was not acknowledged in time."), now, outbox);
            }
        }
    }

    /// <summary>Answers fetches and reads ahead. Returns when it should be called again.</summary>
    public TimeSpan Serve(MessageFrontier progress, bool isLeaving, TimeSpan now, Outbox outbox)
    {
        _answers.RemoveAll(answer => TrySend(answer, now, outbox));
        if (_alone is var (suspect, aloneUntil) && aloneUntil <= now)
        {
            _alone = null;
            outbox.Add(new GroupEffect.ReportSlowSuspect(_group, suspect));
        }

        var (due, isDrained) = (TimeSpan.MaxValue, isLeaving);
        for (var left = _fetches.Count; left > 0; left--)
        {
            var (fetch, until) = _fetches.Dequeue();
            var deliveries = isDrained ? [] : Next(fetch, progress, now, outbox);
            isDrained = deliveries.IsEmpty;
            var end = _picker.Dropped is null ? until : until + ReloadPatience;
            if (isDrained && !isLeaving && now < end)
            {
                _fetches.Enqueue((fetch, until));
                due = Earlier(due, end);
            }
            else if (new Answer(fetch, until, deliveries) is var answer
                && !TrySend(answer, now, outbox))
            {
                _answers.Add(answer);
            }
        }

        if (_waitsForWork.Count > 0 && (isLeaving || Pick(null, progress, now)))
        {
            _waitsForWork.ForEach(call => outbox.Add(new GroupEffect.Done(call)));
            _waitsForWork.Clear();
        }

        // Nothing tells this group when the handlers of another one return.
        due = _turn.IsTaken(now) ? Earlier(due, now + PollInterval) : due;
        if (_fetches.Count + _waitsForWork.Count > 0 && _picker.WakeAt > now)
        {
            due = Earlier(due, _picker.WakeAt);
        }

        _reader.Request(_buckets, progress, now, outbox);
        foreach (var batch in _batches)
        {
            due = Earlier(due, batch.Deadline);
        }

        return due;
    }

    private static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static void Obey(FailureCommands commands, BucketQueue bucket)
    {
        foreach (var command in commands.All.Where(command => command.Bucket == bucket.Number))
        {
            if (bucket.Heads.FirstOrDefault(head => head.Place == (command.Log, command.Slot))
                    is { IsRetry: true } message
                && message.Command != command
                && bucket.Attempts.Of(message).Since == command.FailingSince)
            {
                message.Command = command;
                bucket.Delay(message, TimeSpan.Zero, isRetry: true);
            }
        }
    }

    private void OpenBucketsOf(ulong numbers, GroupState state, ClockReading now)
    {
        Invariant.Holds(
            Finished.IsEmpty && _closed.Count == 0,
            "a bucket opens only when the state has all finished work");

        // If the first message ends the process, the next worker must find the bucket held.
        var write = WriteAhead.Request();
        foreach (var number in Buckets.In(numbers))
        {
            var attempts = new BucketAttempts(number, state, _settings, now);
            _buckets.Add(new(number, state.Epoch, Finished, _cache, attempts)
            {
                AwaitedWrite = write,
            });
        }

        Open |= numbers;
        Invariant.Holds(
            ulong.PopCount(Open) == (ulong)_buckets.Count, "each open bucket has one queue");
    }

    /// <summary>
    /// Whether a bucket that is closing should serve its other keys meanwhile. The time that counts
    /// as slow grows, so that the bucket closes even if all its messages are slow.
    /// </summary>
    private bool AwaitsSlowMessage(BucketQueue bucket, TimeSpan closingSince, TimeSpan now) =>
        now - closingSince > MessagePicker.SlowAfter && _batches.Exists(batch =>
            2 * (now - batch.GivenAt) > now - closingSince
            && batch.Unsettled.Any(message => message.Bucket == bucket));

    private void Fail(
        QueuedMessage message, GroupEntry content, Settlement failure, ClockReading now,
        Outbox outbox)
    {
        var (bucket, error) = (message.Bucket, failure.Error);
        message.Outputs = message.Outputs.With(failure.Published ?? []);
        if (failure.IsFinal || message.Outputs.IsAtLimit || message.Command is { GivesUp: true }
            || bucket.Attempts.IsLastAttempt(bucket.Attempts.Of(message), now))
        {
            error = message.Outputs.IsAtLimit ? FailedOutputs.Explain(error) : error;
            message.Given = content;
            var last = GiveUp(message, now.Elapsed);
            outbox.Add(new GroupEffect.WriteDeadLetter(_group, last, error));
            return;
        }

        message.Label ??= _settings.LabelOf(content.Payloads[message.Index]);
        var delay = bucket.Attempts.Fail(message, error, now);
        Invariant.Holds(
            _settings.AttemptsMax is not { } max || bucket.Attempts.Of(message).Count < max,
            "a message is retried only while it has attempts left");
        bucket.Delay(message, now.Elapsed + delay, isRetry: true);
    }

    /// <summary>Whether a bucket has begun to close, or a message was handled elsewhere.</summary>
    private bool IsOutdated(Answer answer, MessageFrontier progress) =>
        !answer.Deliveries.All(delivery =>
            _leases.GetValueOrDefault(delivery.Token) is { Bucket.IsServing: true } message
            && !message.IsIn(progress));

    private bool TrySend(Answer answer, TimeSpan now, Outbox outbox)
    {
        if (answer.Deliveries is [var first, ..] && _leases[first.Token].Batch is { } batch)
        {
            if (batch.Messages.Exists(each => each.Bucket.AwaitedWrite > WriteAhead.Confirmed))
            {
                return false;
            }

            batch.Deadline = now + answer.Fetch.AckTimeout ?? TimeSpan.MaxValue;
            batch.SentAt = batch.ActiveAt = now;
        }

        outbox.Add(new GroupEffect.Fetched(answer.Fetch.Call, answer.Deliveries));
        return true;
    }

    /// <summary>Returns the messages to their buckets, and lets the fetch wait again.</summary>
    private void TakeBack(Answer answer, TimeSpan now)
    {
        foreach (var delivery in answer.Deliveries.Where(each => _leases.ContainsKey(each.Token)))
        {
            EndLease(delivery.Token, DeliveryOutcome.Returned, now);
        }

        _fetches.Enqueue((answer.Fetch, answer.Until));
    }

    /// <summary>Returns 0 if no message may be given out now.</summary>
    private long LastPositionToGive(TimeSpan now)
    {
        if (AwaitsProgress || _alone is not null || _turn.IsTakenFrom(this, now))
        {
            return 0;
        }

        if (!_settings.RunsOnOneNode)
        {
            return long.MaxValue;
        }

        // All buckets act as one, so none may overtake another.
        return _buckets.Count < Buckets.Count || _leases.Count > 0
            || !_buckets.TrueForAll(static bucket => bucket.IsServing)
            ? 0
            : _buckets.Min(static bucket => bucket.Position);
    }

    private bool Pick(GroupCall.Fetch? fetch, MessageFrontier progress, TimeSpan now)
    {
        // A retry that seems to hang must not keep the others from being tried.
        var retries = 0;
        foreach (var batch in _batches)
        {
            retries += batch.HasRetries && now - batch.GivenAt < _settings.AloneTime ? 1 : 0;
        }

        return _picker.Pick(new(
            fetch, progress, LastPositionToGive(now), _token + 1, retries, _cache.ReadAheadBytes,
            WriteAhead, now));
    }

    private ImmutableArray<GroupDelivery> Next(
        GroupCall.Fetch fetch, MessageFrontier progress, TimeSpan now, Outbox outbox)
    {
        (var waiting, _nextAlone) = (_nextAlone, null);
        if (waiting is { IsDone: false, Bucket.IsServing: true, Entry.Content: not null }
            && !waiting.IsIn(progress) && LastPositionToGive(now) > 0)
        {
            return GiveSuspect(waiting, now);
        }

        while (Pick(fetch, progress, now) && _picker.Single is { } single)
        {
            var attempts = single.Bucket.Attempts.Of(single);
            var isExhausted = single.Bucket.Attempts.IsExhausted(attempts);
            if (!isExhausted && single.Command is not { GivesUp: true })
            {
                return GiveSuspect(single, now);
            }

            var error = isExhausted ? BucketAttempts.InterruptedError
                : attempts.Error is null ? GivenUpError
                : $"{GivenUpError} The last failure was {attempts.Error}";
            var last = GiveUp(single, now) with { Attempt = attempts.Count };
            outbox.Add(new GroupEffect.WriteDeadLetter(_group, last, error));
        }

        if (_picker.Dropped is { } entry)
        {
            _reader.Reload(entry, now, outbox);
        }

        Invariant.Holds(
            _picker.Batch is null || (_alone is null && !AwaitsProgress),
            "no batch begins beside a suspect, or before the progress is known");
        return _picker.Batch is { } batch ? Register(batch) : [];
    }

    /// <summary>Gives the message out as soon as nothing else runs on the node.</summary>
    private ImmutableArray<GroupDelivery> GiveSuspect(QueuedMessage message, TimeSpan now)
    {
        Invariant.Holds(
            _alone is null && message.Bucket.IsNextOfKey(message, null),
            "one suspect runs at a time, after the earlier messages of its key");
        if (!_turn.TryBegin(now))
        {
            _nextAlone = message;
            _turn.Hold(this, now + (2 * PollInterval));
            return [];
        }

        message.Bucket.Attempts.Begin(message);
        message.Bucket.AwaitedWrite = WriteAhead.Request();
        _alone = (LeaseAlone(message, now), now + _settings.AloneTime);
        _turn.Hold(this, _alone.Value.Until);
        return [_alone.Value.Delivery];
    }

    /// <summary>The message stays leased until its dead letter is written.</summary>
    private GroupDelivery GiveUp(QueuedMessage message, TimeSpan now)
    {
        message.IsBecomingDeadLetter = true;
        return LeaseAlone(message, now);
    }

    private GroupDelivery LeaseAlone(QueuedMessage message, TimeSpan now)
    {
        var batch = new GivenBatch(_token + 1, now);
        message.Bucket.Lease(message, batch);
        return Register(batch)[0];
    }

    /// <summary>The other groups wait a moment longer, while the record is written.</summary>
    private void EndTurn(TimeSpan now)
    {
        if (_alone is not null)
        {
            _alone = null;
            _turn.Hold(this, now + PollInterval);
        }
    }

    /// <summary>Gives each message of a new batch its token.</summary>
    private ImmutableArray<GroupDelivery> Register(GivenBatch batch)
    {
        Invariant.Holds(
            batch.FirstToken == _token + 1 && batch.Leases == batch.Messages.Count,
            "the messages of a new batch all run, and get the next tokens");
        _batches.Add(batch);
        var deliveries = ImmutableArray.CreateBuilder<GroupDelivery>(batch.Messages.Count);
        foreach (var message in batch.Messages)
        {
            _leases.Add(++_token, message);
            var attempts = message.Bucket.Attempts.Of(message);
            deliveries.Add(new(_token, attempts.Count + 1, message.Given!, message.Index)
            {
                OtherWorkersTypes = OtherTypes.Wanted,
                WasInterrupted = attempts.State == AttemptState.Interrupted,
                IsLast = message.Bucket.Attempts.IsLastAttempt(attempts, _followedAt),
            });
        }

        return deliveries.MoveToImmutable();
    }

    private void EndLease(long token, DeliveryOutcome outcome, TimeSpan now)
    {
        _leases.Remove(token, out var message);
        var (bucket, batch) = (message!.Bucket, message.Batch!);
        if (batch.HasRetries && message.IsRetry)
        {
            _pace.End(outcome, now - batch.ActiveAt, now);
        }

        // If the next message ends the process, the work of the probation must not be repeated.
        if (bucket.Attempts.End(message, batch, outcome, now))
        {
            bucket.AwaitedWrite = WriteAhead.Request();
        }

        bucket.EndLease(message);
        (message.Given, message.IsBecomingDeadLetter, batch.ActiveAt) = (null, false, now);
        if (batch.Leases == 0)
        {
            _batches.Remove(batch);
        }

        Invariant.Holds(
            (_leases.Count == 0) == (_batches.Count == 0), "a batch ends with its last message");

        // Until the record says that the suspect has ended, another crash would be blamed on it.
        if (token == _alone?.Delivery.Token)
        {
            RequestWriteForAll();
            EndTurn(now);
        }
    }

    private void RequestWriteForAll()
    {
        var write = WriteAhead.Request();
        _buckets.ForEach(bucket => bucket.AwaitedWrite = write);
    }

    private readonly record struct Answer(
        GroupCall.Fetch Fetch, TimeSpan Until, ImmutableArray<GroupDelivery> Deliveries);
}
