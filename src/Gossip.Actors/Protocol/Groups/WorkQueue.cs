using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Gives out the messages of a worker's buckets, and takes acknowledgements and failures. A bucket
/// serves one fetch at a time, and waits while its first message waits for a retry.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="settings">The worker's settings.</param>
/// <param name="firstToken">Tokens are counted from here.</param>
/// <param name="turn">Is shared by all groups of the node.</param>
internal sealed class WorkQueue(
    GroupId group, WorkerSettings settings, long firstToken, SuspectTurn turn)
{
    private const string InterruptedError =
        "The process ended, or the worker left, while only this message was running.";

    /// <summary>How often a bucket that waits for the workers to agree looks again.</summary>
    private static readonly TimeSpan AgreementInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<BucketQueue> _buckets = [];
    private readonly BucketReader _reader = new(group, firstToken, settings.ReadAheadBytes);
    private readonly Dictionary<long, BucketQueue.Item> _leases = [];
    private readonly Queue<(GroupCall.Fetch Fetch, TimeSpan Until)> _fetches = [];
    private readonly List<CallId> _waitsForWork = [];
    private readonly HandlerPool _pool = settings.SharedPool ?? new();

    /// <summary>Closed buckets whose last record is not in the state yet.</summary>
    private readonly List<BucketQueue> _closed = [];

    /// <summary>Answers to fetches that wait until their records are safe.</summary>
    private readonly List<Answer> _answers = [];

    /// <summary>The suspect for which all other messages wait, and until when they do.</summary>
    private (GroupDelivery Delivery, TimeSpan Until)? _alone;

    private long _token = firstToken;

    public FinishedRanges Finished { get; } = new();

    public DeliveryRules Rules => field ??= new(settings.Filter, Finished, Handled);

    public RecentMessages Handled { get; } = new();

    public WriteAhead WriteAhead { get; } = new(group, settings.Heartbeat);

    public OtherWorkersTypes OtherTypes { get; } = new(settings);

    public bool HasSuspects =>
        _buckets.Exists(bucket => bucket.First is { } first && bucket.Attempts.IsSuspect(first));

    /// <summary>Whether there is progress or a record that the state does not have yet.</summary>
    public bool HasNews => !Finished.IsEmpty || _closed.Count > 0
        || _buckets.Exists(static bucket => bucket.Attempts.IsChanged);

    /// <summary>The buckets that have a queue. Their claims must not be released.</summary>
    public ulong Open { get; private set; }

    /// <summary>Whether no message may be given out, because it may be finished already.</summary>
    public bool AwaitsProgress { get; set; }

    public IReadOnlyList<BucketQueue> OpenBuckets => _buckets;

    /// <summary>Includes those of other topics that share the handlers.</summary>
    public long MessagesFinished => _pool.MessagesFinished;

    /// <inheritdoc cref="BucketReader.ReadingSince"/>
    public TimeSpan? ReadingSince => _reader.ReadingSince;

    /// <summary>Whether a suspect of any group runs alone, or waits to do so.</summary>
    public bool IsPaused(TimeSpan now) => turn.IsTaken(now);

    /// <summary>Whether messages are given out, other than those that seem to hang.</summary>
    public bool IsBusy(TimeSpan now) =>
        _buckets.Exists(bucket => bucket.Leases > 0 && now < bucket.GivenAt + settings.AloneTime);

    public void ExcuseSuspects() => _buckets.ForEach(bucket => bucket.Attempts.Excuse());

    /// <summary>Opens the granted buckets, and closes each other one once it is idle.</summary>
    public void Follow(ulong granted, GroupState state, ClockReading now)
    {
        var epoch = state.Epoch;
        foreach (var bucket in _buckets)
        {
            bucket.IsClosing |= !Buckets.Has(granted, bucket.Number) || !bucket.Epoch.Is(epoch);
        }

        for (var i = _answers.Count - 1; i >= 0; i--)
        {
            if (IsOutdated(_answers[i], state.Progress))
            {
                TakeBack(_answers[i], now.Elapsed);
                _answers.RemoveAt(i);
            }
        }

        for (var i = _buckets.Count - 1; i >= 0; i--)
        {
            var bucket = _buckets[i];
            if (bucket is { IsClosing: true, Leases: 0 })
            {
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
            // If the first message ends the process, the next worker must find the bucket held.
            var write = WriteAhead.Request();
            _buckets.AddRange(Buckets.In(granted & ~Open).Select(number =>
                new BucketQueue(number, epoch, Finished, new(number, state, settings, now))
                {
                    AwaitedWrite = write,
                }));
            Open |= granted;
        }
    }

    /// <summary>Adds the progress and the records together, since each refers to the other.
    /// </summary>
    public GroupState MoveInto(GroupState state, ClockReading now)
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
            records[bucket.Number] = bucket.Attempts.Write(state, isHeld, now);
        }

        _closed.Clear();
        var written = new BucketRecords(records.MoveToImmutable());
        return written == state.Records ? state : state with { Records = written };
    }

    public void Take(GroupSignal answer, MessageFrontier progress) =>
        _reader.Take(answer, _buckets, progress);

    public void Add(GroupCall.Fetch fetch, TimeSpan now) =>
        _fetches.Enqueue((fetch, now + fetch.Wait));

    public void Add(GroupCall.WaitForWork wait) => _waitsForWork.Add(wait.Call);

    /// <summary>Returns false if the token is unknown, for example because it expired.</summary>
    public bool Settle(Settlement settlement, TimeSpan now, Outbox outbox)
    {
        if (EndLease(settlement.Token, now) is not { } item)
        {
            return false;
        }

        var (bucket, wasDeadLetter) = (item.Bucket, item.IsBecomingDeadLetter);
        NoteOutcome(item, settlement, now);
        item.IsBecomingDeadLetter = false;
        item.Outputs = settlement.Published is { } ids ? item.Outputs.With(ids) : item.Outputs;
        switch (settlement.Outcome)
        {
            case DeliveryOutcome.Handled:
                bucket.Finish(item);
                bucket.Attempts.Finish(item);
                Handled.Add(item.Key.Log, item.Key.Slot, bucket.Number, now);
                break;
            case DeliveryOutcome.LeftToOthers:
                item.LeftFor = OtherTypes.Wanted;
                break;
            case DeliveryOutcome.Removed:
                bucket.IsClosing = true;
                break;
            case DeliveryOutcome.Failed when wasDeadLetter:
                bucket.RetryAt = now + settings.RetryDelayMax;
                break;
            case DeliveryOutcome.Failed
                when settlement.IsFinal || item.Outputs.IsAtLimit
                || bucket.Attempts.Of(item).Count + 1 >= settings.AttemptsMax:
                item.IsBecomingDeadLetter = true;
                var error = item.Outputs.IsAtLimit
                    ? FailedOutputs.Explain(settlement.Error)
                    : settlement.Error;
                outbox.Add(new GroupEffect.WriteDeadLetter(group, Lease(item), error));
                break;
            case DeliveryOutcome.Failed:
                bucket.Attempts.Fail(item, now);
                bucket.RetryAt = bucket.Attempts.RetryAt;
                break;
        }

        // If the next message ends the process, the work of the probation must not be repeated.
        if (bucket.Leases == 0 && bucket.Attempts.EndBatch(now))
        {
            bucket.AwaitedWrite = WriteAhead.Request();
        }

        return true;
    }

    /// <summary>
    /// Stops waiting for the messages that are given out. Their buckets are left as after a crash,
    /// because a handler that shuts its process down never returns either.
    /// </summary>
    public void Abandon(TimeSpan now)
    {
        foreach (var item in _leases.Values)
        {
            (item.Bucket.Leases, item.Bucket.IsAbandoned) = (0, true);
        }

        _leases.Clear();
        EndTurn(now);
    }

    /// <summary>Fails the first unacknowledged message of a bucket, and returns the rest.</summary>
    public void ExpireLeases(TimeSpan now, Outbox outbox)
    {
        foreach (var bucket in _buckets.Where(bucket => bucket.LeaseDeadline <= now))
        {
            bucket.LeaseDeadline = TimeSpan.MaxValue;
            var outcome = DeliveryOutcome.Failed;
            foreach (var (token, _) in _leases
                .Where(lease => lease.Value.Bucket == bucket && !lease.Value.IsBecomingDeadLetter)
                .OrderBy(lease => lease.Key).ToArray())
            {
                Settle(new(token, outcome, "It was not acknowledged in time."), now, outbox);
                outcome = DeliveryOutcome.Returned;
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
            outbox.Add(new GroupEffect.ReportSlowSuspect(group, suspect));
        }

        var (due, isDrained) = (TimeSpan.MaxValue, isLeaving);
        for (var left = _fetches.Count; left > 0; left--)
        {
            var (fetch, until) = _fetches.Dequeue();
            var deliveries = isDrained ? [] : Next(fetch, progress, now, outbox);
            isDrained = deliveries.IsEmpty;
            if (isDrained && !isLeaving && now < until)
            {
                _fetches.Enqueue((fetch, until));
                due = until < due ? until : due;
            }
            else if (new Answer(fetch, until, deliveries) is var answer
                && !TrySend(answer, now, outbox))
            {
                _answers.Add(answer);
            }
        }

        if (_waitsForWork.Count > 0 && (isLeaving || HasWork(now)))
        {
            _waitsForWork.ForEach(call => outbox.Add(new GroupEffect.Done(call)));
            _waitsForWork.Clear();
        }

        // Nothing tells this group when the handlers of another one return.
        if (turn.IsTaken(now) && now + AgreementInterval < due)
        {
            due = now + AgreementInterval;
        }

        _reader.Request(_buckets, progress, now, outbox);
        foreach (var bucket in _buckets)
        {
            due = bucket.LeaseDeadline < due ? bucket.LeaseDeadline : due;
            due = bucket.RetryAt > now && bucket.RetryAt < due ? bucket.RetryAt : due;
        }

        return due;
    }

    /// <summary>Records what <see cref="StallDetector"/> needs to know of a settlement.</summary>
    private void NoteOutcome(BucketQueue.Item item, Settlement settlement, TimeSpan now)
    {
        var batch = item.Bucket.Batch;
        switch (settlement.Outcome)
        {
            case DeliveryOutcome.Handled:
                _pool.MessagesFinished++;
                break;
            case DeliveryOutcome.Failed when item.IsBecomingDeadLetter:
                item.NoteWait(StallCause.Store, now);
                break;

            // A busy handler returns the rest of its batch untried, but never the first message.
            case DeliveryOutcome.Returned when settlement.Token == batch?.FirstToken:
            case DeliveryOutcome.Failed:
                item.NoteWait(StallCause.Retried, batch?.ActiveAt ?? now);
                break;
        }

        batch?.ActiveAt = now;
    }

    /// <summary>Whether a bucket has begun to close, or a message was handled elsewhere.</summary>
    private bool IsOutdated(Answer answer, MessageFrontier progress) =>
        !answer.Deliveries.All(delivery =>
            _leases.GetValueOrDefault(delivery.Token) is { Bucket.IsClosing: false } item
            && !progress.Contains(item.Key.Log, item.Key.Slot, item.Range.Buckets));

    private bool TrySend(Answer answer, TimeSpan now, Outbox outbox)
    {
        var buckets = answer.Deliveries.Select(delivery => _leases[delivery.Token].Bucket).ToList();
        if (buckets.Exists(bucket => bucket.AwaitedWrite > WriteAhead.Confirmed))
        {
            return false;
        }

        foreach (var bucket in buckets)
        {
            bucket.LeaseDeadline = now + answer.Fetch.AckTimeout ?? TimeSpan.MaxValue;
            bucket.Attempts.BeginBatch(now);
        }

        outbox.Add(new GroupEffect.Fetched(answer.Fetch.Call, answer.Deliveries));
        return true;
    }

    /// <summary>Returns the messages to their buckets, and lets the fetch wait again.</summary>
    private void TakeBack(Answer answer, TimeSpan now)
    {
        foreach (var delivery in answer.Deliveries)
        {
            EndLease(delivery.Token, now)?.Bucket.Attempts.EndBatch(now);
        }

        _fetches.Enqueue((answer.Fetch, answer.Until));
    }

    private bool HasWork(TimeSpan now)
    {
        var last = LastPositionToGive(now);
        return _buckets.Exists(b => b.First?.Entry!.Position <= last && b.IsReady(now));
    }

    /// <summary>Returns 0 if no message may be given out now.</summary>
    private long LastPositionToGive(TimeSpan now)
    {
        if (AwaitsProgress || _alone is not null || turn.IsTakenFrom(this, now))
        {
            return 0;
        }

        if (!settings.RunsOnOneNode)
        {
            return long.MaxValue;
        }

        // All buckets act as one, so none may overtake another.
        return _buckets.Count < Buckets.Count || !_buckets.All(bucket => bucket.IsReady(now))
            ? 0
            : _buckets.Min(bucket => bucket.Position ?? 0);
    }

    private ImmutableArray<GroupDelivery> Next(
        GroupCall.Fetch fetch, MessageFrontier progress, TimeSpan now, Outbox outbox)
    {
        var last = LastPositionToGive(now);
        var oldest = new PriorityQueue<BucketQueue.Item, (long, int)>();
        foreach (var bucket in _buckets)
        {
            if (bucket.First is { } first && bucket.IsReady(now))
            {
                oldest.Enqueue(first, first.Order);
            }
        }

        var deliveries = ImmutableArray.CreateBuilder<GroupDelivery>();
        BucketQueue.GivenBatch? batch = null;
        while (deliveries.Count < fetch.MessagesMax && oldest.TryDequeue(out var item, out _)
            && item.Entry!.Position <= last)
        {
            var verdict = Decide(item, progress);
            if (verdict == DeliveryRules.Verdict.Wait)
            {
                if (item == item.Bucket.First)
                {
                    item.Bucket.RetryAt = now + AgreementInterval;
                    item.NoteWait(StallCause.WorkersDiffer, now);
                }

                if (settings.RunsOnOneNode)
                {
                    break;
                }

                continue;
            }

            if (verdict == DeliveryRules.Verdict.Pass)
            {
                item.Bucket.Finish(item);
                _pool.MessagesFinished++;
            }
            else if (item.Bucket.Attempts.IsSuspect(item))
            {
                // Newer messages wait too, or the running ones would never all end.
                return deliveries.Count == 0
                    ? GiveSuspect(item, now, outbox)
                    : deliveries.ToImmutable();
            }
            else
            {
                batch ??= BeginBatch(now);
                deliveries.Add(Give(item, batch, now));
                if (fetch.IsForOneBucket && !settings.RunsOnOneNode)
                {
                    oldest.Clear();
                }
            }

            if (Following(item) is { } next)
            {
                oldest.Enqueue(next, next.Order);
            }
        }

        return deliveries.DrainToImmutable();
    }

    private DeliveryRules.Verdict Decide(BucketQueue.Item item, MessageFrontier progress)
    {
        var verdict = Rules.Decide(item, progress);
        var mustWait = item.Bucket.Attempts.IsBatchFull || item.LeftFor == OtherTypes.Wanted;
        return verdict == DeliveryRules.Verdict.Deliver && mustWait
            ? DeliveryRules.Verdict.Wait
            : verdict;
    }

    /// <summary>Gives the message out alone, or gives up on it if it has no attempt left.</summary>
    private ImmutableArray<GroupDelivery> GiveSuspect(
        BucketQueue.Item item, TimeSpan now, Outbox outbox)
    {
        var attempts = item.Bucket.Attempts.Of(item);
        if (item.Bucket.Attempts.IsExhausted(attempts))
        {
            item.IsBecomingDeadLetter = true;
            var last = Lease(item) with { Attempt = attempts.Count };
            outbox.Add(new GroupEffect.WriteDeadLetter(group, last, InterruptedError));
            return [];
        }

        if (!turn.TryBegin(now))
        {
            turn.Hold(this, now + (2 * AgreementInterval));
            return [];
        }

        var (delivery, until) = (Give(item, BeginBatch(now), now), now + settings.AloneTime);
        _alone = (delivery, until);
        turn.Hold(this, until);
        return [delivery];
    }

    /// <summary>The other groups wait a moment longer, while the record is written.</summary>
    private void EndTurn(TimeSpan now)
    {
        if (_alone is not null)
        {
            _alone = null;
            turn.Hold(this, now + AgreementInterval);
        }
    }

    private BucketQueue.GivenBatch BeginBatch(TimeSpan now) => new(_token + 1, now);

    private GroupDelivery Give(BucketQueue.Item item, BucketQueue.GivenBatch batch, TimeSpan now)
    {
        item.Bucket.Batch = batch;
        item.Bucket.GivenAt = now;
        if (item.Bucket.Attempts.AddToBatch(item))
        {
            item.Bucket.AwaitedWrite = WriteAhead.Request();
        }

        return Lease(item);
    }

    private static BucketQueue.Item? Following(BucketQueue.Item item)
    {
        var next = item.Next;
        while (next is { IsDone: true })
        {
            next = next.Next;
        }

        return next;
    }

    private GroupDelivery Lease(BucketQueue.Item item)
    {
        _leases.Add(++_token, item);
        item.Bucket.Leases++;
        var attempts = item.Bucket.Attempts.Of(item);
        return new(_token, attempts.Count + 1, item.Entry!, item.Index)
        {
            OtherWorkersTypes = OtherTypes.Wanted,
            WasInterrupted = attempts.State == AttemptState.Interrupted,
        };
    }

    /// <summary>Returns null if the token is unknown.</summary>
    private BucketQueue.Item? EndLease(long token, TimeSpan now)
    {
        if (_leases.Remove(token, out var item))
        {
            var bucket = item.Bucket;
            bucket.LeaseDeadline = --bucket.Leases == 0 ? TimeSpan.MaxValue : bucket.LeaseDeadline;
        }

        // Until the record says that the suspect has ended, another crash would be blamed on it.
        if (token == _alone?.Delivery.Token)
        {
            var write = WriteAhead.Request();
            _buckets.ForEach(bucket => bucket.AwaitedWrite = write);
            EndTurn(now);
        }

        return item;
    }

    private readonly record struct Answer(
        GroupCall.Fetch Fetch, TimeSpan Until, ImmutableArray<GroupDelivery> Deliveries);
}
