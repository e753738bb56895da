namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Chooses the messages for one fetch: first those that were set aside and are due, and then the
/// oldest in the queues. On its way it finishes those that need no handler, and sets aside those
/// that would hold up other keys.
/// </summary>
internal sealed class MessagePicker(
    WorkerSettings settings, List<BucketQueue> buckets, DeliveryRules rules,
    OtherWorkersTypes otherTypes, RetryPace pace, HandlerPool pool)
{
    /// <summary>How often a message that waits for the workers to agree is looked at.</summary>
    public static readonly TimeSpan AgreementInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The most messages of a group that are set aside. Each can be a hole of 12 bytes in the
    /// progress, which every status carries. A worker has the share of its buckets.
    /// </summary>
    public const int WaitingMax = 10_000;

    /// <summary>Of that limit, each bucket keeps so many, in case one key takes the rest.</summary>
    private const int WaitingReserved = 16;

    /// <summary>
    /// Buckets take their holes along when they move, so the shares alone do not bound the
    /// progress. With so many steps between its first and last ones, it still fits in a status.
    /// </summary>
    private const int InnerStepsMax = 3 * WaitingMax;

    /// <summary>Other keys wait so long for a fetch, which is cheaper than to set it aside.
    /// </summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>The least delay of a retry that goes before those that were set aside.</summary>
    private static readonly TimeSpan UnpacedDelay = TimeSpan.FromSeconds(1);

    private readonly PriorityQueue<QueuedMessage, (long, int)> _oldest = new();
    private Request _request;
    private int _room;

    /// <summary>Whether the fetch takes no further message.</summary>
    private bool _isComplete;

    /// <summary>
    /// Whether nothing is set aside. MQTT's shared subscriptions ignore keys, and rely on getting
    /// one batch of each bucket at a time.
    /// </summary>
    public required bool KeepsBucketsInOrder { get; init; }

    /// <summary>The messages that were chosen and are leased; null for none.</summary>
    public GivenBatch? Batch { get; private set; }

    /// <summary>A suspect or a future dead letter, which is next and must not join a batch.
    /// </summary>
    public QueuedMessage? Single { get; private set; }

    /// <summary>An entry that must be read again before its message can be given out.</summary>
    public EntryCache.Item? Dropped { get; private set; }

    /// <summary>When a message that had to wait will be due.</summary>
    public TimeSpan WakeAt { get; private set; }

    private TimeSpan Now => _request.Now;

    private bool IsForHandler => _request.Fetch is { IsForHandler: true };

    /// <summary>Returns whether there is a message. Without a fetch, it takes none.</summary>
    public bool Pick(Request request)
    {
        (_request, _isComplete, WakeAt) = (request, false, TimeSpan.MaxValue);
        (Batch, Single, Dropped) = (null, null, null);
        if (request.LastPosition > 0)
        {
            var (hasWaiting, hasOtherWork) = Survey();
            while (hasWaiting && !_isComplete && TakeLine(hasOtherWork))
            {
                // Each round takes, finishes or delays the first message of a key.
            }

            if (!_isComplete && !IsGathering())
            {
                TakeFromQueues(hasOtherWork);
            }
        }

        return _isComplete || Batch is not null;
    }

    /// <summary>Counts the room, and sets slow messages aside.</summary>
    private (bool HasWaiting, bool HasOtherWork) Survey()
    {
        var (progress, used, hasWaiting, hasOtherWork) = (_request.Progress, 0, false, false);
        foreach (var bucket in buckets)
        {
            used += Math.Max(WaitingReserved, bucket.Waiting.Count);
        }

        _room = progress.StepCount - (2 * progress.LogCount) > InnerStepsMax
            ? 0
            : (WaitingMax * buckets.Count / Buckets.Count) - used;
        foreach (var bucket in buckets)
        {
            if (bucket is { IsServing: true, QueueLeases: > 0 } && !KeepsBucketsInOrder)
            {
                SetSlowAside(bucket);
            }

            hasWaiting |= bucket.Waiting.Count > 0;
            hasOtherWork = hasOtherWork || (bucket.IsReady(Now) && !bucket.First!.IsRetry);
        }

        return (hasWaiting, hasOtherWork);
    }

    private void SetSlowAside(BucketQueue bucket)
    {
        if (bucket.GivenAt + SlowAfter is var slowAt && Now < slowAt)
        {
            Wake(bucket.Count > bucket.QueueLeases ? slowAt : TimeSpan.MaxValue);
            return;
        }

        while (bucket.QueueLeases > 0 && TrySetAside(bucket.First!))
        {
            // Messages that were returned can lie before those that are still given out.
        }
    }

    private bool TrySetAside(QueuedMessage message)
    {
        var bucket = message.Bucket;
        if (KeepsBucketsInOrder)
        {
            return false;
        }

        if (bucket.Waiting.Count >= WaitingReserved && _room-- <= 0)
        {
            bucket.FullSince ??= message == bucket.First ? Now : null;
            return false;
        }

        bucket.SetAside(message);
        return true;
    }

    /// <summary>Takes from the key that is due first. Returns false if none can proceed.</summary>
    private bool TakeLine(bool hasOtherWork)
    {
        QueuedMessage? retry = null, other = null;
        foreach (var bucket in buckets)
        {
            if (bucket is { IsServing: true, Waiting.Count: > 0, Attempts.IsBatchFull: false })
            {
                retry = Earlier(retry, bucket.Waiting.NextRetry);
                other = Earlier(other, bucket.Waiting.NextOther);
            }
        }

        var first = retry is not null && IsDue(retry.DueAt) && MayRetry(hasOtherWork) ? retry
            : other is not null && IsDue(other.DueAt) ? other
            : null;
        var isFirst = true;
        for (var node = first?.Line!.Messages.First; node is not null && !_isComplete;)
        {
            var (message, next) = (node.Value, node.Next);
            if (!IsDue(message.DueAt) || (message.IsRetry && message != first && IsForHandler)
                || !Take(message, isFirst))
            {
                break;
            }

            (node, isFirst) = (next, isFirst && message.IsDone);
        }

        _isComplete |= IsForHandler && Batch is not null && settings.BatchSize == 1;
        return first is { IsDone: true } or { Batch: not null } || first?.DueAt > Now;

        static QueuedMessage? Earlier(QueuedMessage? one, QueuedMessage? other) =>
            one is null || other is null ? one ?? other
            : (other.DueAt, other.Order).CompareTo((one.DueAt, one.Order)) < 0 ? other
            : one;
    }

    /// <summary>Whether the oldest message should wait for more to fill a batch.</summary>
    private bool IsGathering()
    {
        if (settings.BatchWait == TimeSpan.Zero || Batch is not null)
        {
            return false;
        }

        var (count, since) = (0, TimeSpan.MaxValue);
        foreach (var bucket in buckets.Where(bucket => bucket.IsReady(Now)))
        {
            // A bucket that has read as far ahead as it may gets no more messages.
            count += bucket.Bytes < _request.ReadAheadBytes ? bucket.Count : settings.BatchSize;
            since = bucket.First!.Entry.ReadAt < since ? bucket.First.Entry.ReadAt : since;
        }

        return count > 0 && count < settings.BatchSize && !IsDue(since + settings.BatchWait);
    }

    /// <summary>
    /// A handler gets one bucket after the other, which leaves the rest to the handlers beside it.
    /// Other callers get the oldest messages of all buckets.
    /// </summary>
    private void TakeFromQueues(bool hasOtherWork)
    {
        foreach (var bucket in buckets)
        {
            if (bucket is { IsServing: true, QueueLeases: 0, First: { } first })
            {
                _oldest.Enqueue(first, first.Order);
            }
        }

        var staysInBucket = IsForHandler && !settings.RunsOnOneNode;
        while (!_isComplete && _oldest.TryDequeue(out var message, out _)
            && message.Entry.Position <= _request.LastPosition)
        {
            var (bucket, goesOn) = (message.Bucket, true);
            do
            {
                var next = BucketQueue.After(message);
                goesOn = TakeOrSetAside(message, hasOtherWork);
                message = goesOn ? next : null;
            }
            while (staysInBucket && bucket.QueueLeases > 0 && message is not null && !_isComplete);

            if (message is not null)
            {
                _oldest.Enqueue(message, message.Order);
            }

            if (settings.RunsOnOneNode ? !goesOn
                : IsForHandler && Batch is not null && settings.BatchSize == 1)
            {
                break;
            }
        }

        _oldest.Clear();
    }

    /// <summary>Returns false if the later messages of the bucket must wait for this one.</summary>
    private bool TakeOrSetAside(QueuedMessage message, bool hasOtherWork)
    {
        var (bucket, isFirst) = (message.Bucket, message == message.Bucket.First);
        if (bucket.Waiting.Has(message.Key))
        {
            return TrySetAside(message);
        }

        if (!IsDue(message.DueAt))
        {
            return isFirst && message.IsRetry && TrySetAside(message);
        }

        if (message.IsRetry && !MayRetry(hasOtherWork && !KeepsBucketsInOrder))
        {
            if (isFirst && TrySetAside(message))
            {
                return true;
            }

            // A retry that holds up its whole bucket does not wait for the others' turns.
            if (!isFirst || Batch is not null || !IsDue(message.DueAt + UnpacedDelay))
            {
                return false;
            }
        }

        bucket.FullSince = message.IsRetry ? bucket.FullSince : null;
        return Take(message, isFirst);
    }

    /// <summary>A handler runs a retry alone, so that it fails no batch and delays no other.
    /// </summary>
    private bool MayRetry(bool hasOtherWork)
    {
        var busyHandlers = _request.Fetch is { IsForHandler: false } ? 0 : _request.RunningRetries;
        return !(IsForHandler && Batch is not null)
            && IsDue(pace.NextAt(busyHandlers, hasOtherWork));
    }

    /// <summary>Leases a message, or finishes it. Returns false if it must wait.</summary>
    /// <param name="message">A message that is due.</param>
    /// <param name="isFirst">Whether no earlier message of its key can be in the batch.</param>
    private bool Take(QueuedMessage message, bool isFirst)
    {
        var (bucket, entry) = (message.Bucket, message.Entry);

        // After a partition, another worker may have handled what is queued here.
        if (entry.IsErased || message.IsIn(_request.Progress))
        {
            return Pass(message);
        }

        if (_request.Fetch is not { } fetch)
        {
            _isComplete = true;
            return false;
        }

        if (entry.Content is null)
        {
            Dropped ??= entry.IsGone ? null : entry;
            if (entry.IsGone)
            {
                bucket.Drop(message);
            }

            return entry.IsGone;
        }

        var verdict = rules.Decide(message, isFirst, _request.Progress);
        if (verdict == DeliveryRules.Verdict.Pass)
        {
            return Pass(message);
        }

        if (verdict == DeliveryRules.Verdict.Wait || message.LeftFor == otherTypes.Wanted)
        {
            if (isFirst)
            {
                bucket.Delay(message, Now + AgreementInterval, isRetry: false);
                message.NoteWait(StallCause.WorkersDiffer, Now);
                Wake(message.DueAt);
            }

            return false;
        }

        if (bucket.Attempts.IsSuspect(message) || message.Command is { GivesUp: true })
        {
            // Newer messages wait too, or the running ones would never all end.
            (Single, _isComplete) = (Batch is null ? message : null, true);
            return false;
        }

        return !bucket.Attempts.IsBatchFull && Lease(message, fetch);
    }

    private bool Lease(QueuedMessage message, GroupCall.Fetch fetch)
    {
        Invariant.Holds(
            message.Bucket.IsNextOfKey(message, Batch), "no message overtakes one of its key");
        Invariant.Holds(
            message.Bucket.IsServing && message.DueAt <= Now
                && message.Entry.Position <= _request.LastPosition,
            "only a serving bucket gives out a message, and only when that is due");
        Invariant.Holds(
            Batch is null || Batch.Leases < fetch.MessagesMax,
            "a fetch gets no more messages than it asks for");
        Batch ??= new(_request.NextToken, Now);
        message.Bucket.Lease(message, Batch);
        var countMax = fetch.MessagesMax;
        if (message.Bucket.Attempts.Begin(message))
        {
            // A handler's batch can span many buckets, and a crash makes all of it suspects.
            message.Bucket.AwaitedWrite = _request.WriteAhead.Request();
            countMax = IsForHandler ? Math.Min(countMax, BucketRecord.SuspectsMax) : countMax;
        }

        if (message.IsRetry)
        {
            Batch.HasRetries = true;
            pace.Begin(Now);
        }

        _isComplete = Batch.Leases >= countMax || (message.IsRetry && IsForHandler);
        return true;
    }

    private bool Pass(QueuedMessage message)
    {
        message.Bucket.Finish(message);
        pool.MessagesFinished++;
        return true;
    }

    private bool IsDue(TimeSpan time)
    {
        Wake(time);
        return time <= Now;
    }

    private void Wake(TimeSpan time) => WakeAt = time > Now && time < WakeAt ? time : WakeAt;

    /// <param name="Fetch">Null to find out whether there is work.</param>
    /// <param name="Progress">The progress of the group.</param>
    /// <param name="LastPosition">No later message may be taken; 0 for none at all.</param>
    /// <param name="NextToken">The token of the first message that is taken.</param>
    /// <param name="RunningRetries">The number of batches with retries that are given out.</param>
    /// <param name="ReadAheadBytes">See <see cref="EntryCache.ReadAheadBytes"/>.</param>
    /// <param name="WriteAhead">Makes the records of buckets on probation safe.</param>
    /// <param name="Now">The elapsed time.</param>
    internal readonly record struct Request(
        GroupCall.Fetch? Fetch, MessageFrontier Progress, long LastPosition, long NextToken,
        int RunningRetries, long ReadAheadBytes, WriteAhead WriteAhead, TimeSpan Now);
}
