using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Finds the buckets that have made no progress for <see cref="WorkerSettings.StuckAfter"/>, and
/// the causes. A message that only waits its turn while others are handled is lag, not a stall.
/// It looks at intervals, so its cost does not grow with the rate of messages.
/// </summary>
internal sealed class StallDetector(WorkerSettings settings, WorkQueue queue)
{
    /// <summary>Just under the default heartbeat, whose timer then serves for both.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(900);

    private readonly BucketTimers _unassigned = new(settings.StuckAfter);
    private readonly BucketTimers _missing = new(settings.StuckAfter);
    private readonly BucketTimers _idle = new(settings.StuckAfter);
    private long _messagesFinished;

    public ImmutableArray<GroupStall> Stalls { get; private set; } = [];

    /// <summary>The stalls of the buckets that this worker holds, which it tells the others.
    /// </summary>
    public ImmutableArray<GroupStall> Own =>
        Stalls.RemoveAll(stall => stall.Cause == StallCause.Unassigned);

    public ulong OwnBuckets => Own.Aggregate(0UL, (all, stall) => all | stall.Buckets);

    public TimeSpan EarliestCheck { get; private set; }

    public TimeSpan LatestCheck => EarliestCheck + Interval;

    /// <summary>Updates <see cref="Stalls"/>, and returns whether they have changed.</summary>
    /// <param name="granted">The buckets of this worker.</param>
    /// <param name="paused">The buckets that have no worker on purpose.</param>
    /// <param name="missing">The buckets with messages that this node cannot read.</param>
    /// <param name="condition">The condition of the topic on this node.</param>
    /// <param name="others">The statuses of the other workers.</param>
    /// <param name="now">The elapsed time.</param>
    public bool Check(
        ulong granted, ulong paused, ulong missing, TopicCondition condition,
        IEnumerable<GroupStatus> others, TimeSpan now)
    {
        var assigned = others.Aggregate(
            granted | paused | queue.Open, (all, other) => all | other.Granted | other.Stuck);
        var waiting = FindWaitingBuckets(now).ToList();
        var overdue = _missing.Update(missing & granted, now);

        // A process that keeps ending may never live long enough to time the missing messages.
        var keepsEnding = waiting.Exists(stall => stall.Cause == StallCause.EndsProcess);
        GroupStall[] found =
        [
            .. waiting,
            FindIdleBuckets(granted, condition, now),
            new(StallCause.MessagesMissing, keepsEnding ? missing & granted : overdue),
            new(StallCause.Unassigned, _unassigned.Update(~assigned, now))
            {
                IsPinned = !settings.Pinned.IsEmpty,
            },
        ];
        var before = Stalls;
        Stalls = [.. found.Where(stall => stall.Buckets != 0)];
        EarliestCheck = now + Interval;
        return !before.SequenceEqual(Stalls);
    }

    private static ulong SetOf(IEnumerable<BucketQueue> buckets) =>
        buckets.Aggregate(0UL, (all, bucket) => all | Buckets.Bit(bucket.Number));

    private IEnumerable<GroupStall> FindWaitingBuckets(TimeSpan now) =>
        from wait in FindWaits(now)
        group wait by wait.Cause into stalled
        orderby stalled.Key
        let oldest = stalled.Select(wait => wait.Message).OfType<QueuedMessage>()
            .MinBy(message => message.Order)
        select new GroupStall(stalled.Key, SetOf(stalled.Select(wait => wait.Bucket)))
        {
            Message = oldest is null ? null : new(oldest.Entry.Id, oldest.Index),
            Label = oldest is null ? "" : LabelOf(oldest),
            IsFailing = oldest?.Bucket.Attempts.Of(oldest).HasFailed == true,
        };

    private string LabelOf(QueuedMessage message)
    {
        if (message.Label is null && (message.Given ?? message.Entry.Content) is { } content
            && message.Index < content.Payloads.Length)
        {
            message.Label = settings.LabelOf(content.Payloads[message.Index]);
        }

        return message.Label ?? "";
    }

    /// <summary>Lists what has waited too long for a cause of its own.</summary>
    private IEnumerable<(StallCause Cause, BucketQueue Bucket, QueuedMessage? Message)> FindWaits(
        TimeSpan now)
    {
        foreach (var bucket in queue.OpenBuckets)
        {
            if (IsLongAgo(bucket.FullSince, now))
            {
                yield return (StallCause.TooManyWaiting, bucket, null);
            }
            else if (bucket.First?.Entry.Content is null && IsLongAgo(queue.ReadingSince, now))
            {
                yield return (StallCause.Store, bucket, null);
            }
        }

        var heads = queue.OpenBuckets.SelectMany(bucket => bucket.Heads);
        var waits = heads.Concat(queue.Batches.SelectMany(batch => batch.Unsettled))
            .Select(message => (Message: message, Cause: CauseOf(message, now))).ToList();

        // A process that keeps ending may never live long enough to time a wait for other workers.
        var keepsEnding = waits.Exists(wait => wait.Cause == StallCause.EndsProcess);
        foreach (var (message, cause) in waits)
        {
            if (cause is not null
                || (keepsEnding && message.Wait?.Cause == StallCause.WorkersDiffer))
            {
                yield return (cause ?? StallCause.WorkersDiffer, message.Bucket, message);
            }
        }
    }

    private StallCause? CauseOf(QueuedMessage message, TimeSpan now)
    {
        // This is reported at once, because the process may not live long enough to time it.
        var bucket = message.Bucket;
        if (bucket.Attempts.Of(message) is { State: AttemptState.Interrupted, Crashes: > 1 }
            && settings.StuckAfter != TimeSpan.MaxValue)
        {
            message.NoteWait(StallCause.EndsProcess, now);
            return StallCause.EndsProcess;
        }

        if (!message.IsBecomingDeadLetter && IsLongAgo(message.Batch?.ActiveAt, now))
        {
            var isSent = bucket.AwaitedWrite <= queue.WriteAhead.Confirmed;
            return isSent || message.Line is not null ? StallCause.Held : StallCause.Store;
        }

        return IsLongAgo(message.Wait?.Since, now) ? message.Wait?.Cause : null;
    }

    private bool IsLongAgo(TimeSpan? time, TimeSpan now) => now - time >= settings.StuckAfter;

    /// <summary>Finds the buckets that wait because the whole worker does nothing.</summary>
    private GroupStall FindIdleBuckets(ulong granted, TopicCondition condition, TimeSpan now)
    {
        var isActive = queue.MessagesFinished != _messagesFinished
            || queue.OpenBuckets.Any(
                bucket => bucket.Leases > 0 || bucket.Heads.Any(head => head.Wait is not null));
        _messagesFinished = queue.MessagesFinished;
        var queued = SetOf(queue.OpenBuckets.Where(bucket => bucket.Heads.Any()));

        // A node that has never met a member works normally, and a slow catch-up has its own alarm.
        var isUnfit = condition is not (TopicCondition.Current or TopicCondition.CatchingUp);
        var (cause, buckets) = queued == 0 && isUnfit
            ? (StallCause.NodeUnfit, granted)
            : (queue.IsPaused(now) ? StallCause.SuspectRunning : StallCause.NotFetched, queued);
        return new(cause, _idle.Update(isActive ? 0 : buckets, now));
    }

    /// <summary>Measures for each bucket how long a condition has held without a break.</summary>
    private sealed class BucketTimers(TimeSpan limit)
    {
        private readonly TimeSpan[] _since = new TimeSpan[Buckets.Count];
        private ulong _running;

        /// <summary>Returns those of the buckets for which it has reached the limit.</summary>
        public ulong Update(ulong buckets, TimeSpan now)
        {
            var expired = 0UL;
            foreach (var bucket in Buckets.In(buckets))
            {
                _since[bucket] = Buckets.Has(_running, bucket) ? _since[bucket] : now;
                expired |= now - _since[bucket] >= limit ? Buckets.Bit(bucket) : 0;
            }

            _running = buckets;
            return expired;
        }
    }
}
