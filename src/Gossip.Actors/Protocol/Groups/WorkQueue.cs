using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Gives out the messages of a worker's buckets, and takes acknowledgements and failures. A bucket
/// serves one fetch at a time, and waits while its first message waits for a retry.
/// </summary>
internal sealed class WorkQueue(GroupId group, WorkerSettings settings, long firstToken)
{
    /// <summary>How often a bucket that waits for the workers to agree looks again.</summary>
    private static readonly TimeSpan AgreementInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<BucketQueue> _buckets = [];
    private readonly BucketReader _reader = new(group, firstToken);
    private readonly Dictionary<long, BucketQueue.Item> _leases = [];
    private readonly Queue<(GroupCall.Fetch Fetch, TimeSpan Until)> _fetches = [];
    private long _token = firstToken;

    public FinishedRanges Finished { get; } = new();

    public DeliveryRules Rules => field ??= new(settings.Filter, Finished);

    public RecentMessages Handled { get; } = new();

    /// <summary>The buckets that have a queue. Their claims must not be released.</summary>
    public ulong Open { get; private set; }

    /// <summary>Opens the granted buckets, and closes each other one once it is idle.</summary>
    public void Follow(ulong granted, GroupEpoch epoch)
    {
        for (var i = _buckets.Count - 1; i >= 0; i--)
        {
            var bucket = _buckets[i];
            bucket.IsClosing |= !Buckets.Has(granted, bucket.Number) || !bucket.Epoch.Is(epoch);
            if (bucket is { IsClosing: true, Leases: 0 })
            {
                bucket.Close();
                _buckets.RemoveAt(i);
                Open &= ~Buckets.Bit(bucket.Number);
            }
        }

        // A bucket that was idle may have progress that is not in the state yet. If it opened now,
        // it would read those messages again.
        if ((granted & ~Open) != 0 && Finished.IsEmpty)
        {
            _buckets.AddRange(
                Buckets.In(granted & ~Open).Select(n => new BucketQueue(n, epoch, Finished)));
            Open |= granted;
        }
    }

    public void Take(GroupSignal answer, MessageFrontier progress) =>
        _reader.Take(answer, _buckets, progress);

    public void Add(GroupCall.Fetch fetch, TimeSpan now) =>
        _fetches.Enqueue((fetch, now + fetch.Wait));

    /// <summary>Returns false if the token is unknown, for example because it expired.</summary>
    public bool Settle(Settlement settlement, TimeSpan now, Outbox outbox)
    {
        if (!_leases.Remove(settlement.Token, out var item))
        {
            return false;
        }

        var (bucket, wasDeadLetter) = (item.Bucket, item.IsBecomingDeadLetter);
        item.IsBecomingDeadLetter = false;
        bucket.LeaseDeadline = --bucket.Leases == 0 ? TimeSpan.MaxValue : bucket.LeaseDeadline;
        switch (settlement.Outcome)
        {
            case DeliveryOutcome.Handled:
                bucket.Finish(item);
                Handled.Add(item.Range.Log, item.Entry!.SlotOf(item.Index), bucket.Number, now);
                break;
            case DeliveryOutcome.Removed:
                bucket.IsClosing = true;
                break;
            case DeliveryOutcome.Failed when wasDeadLetter:
                bucket.RetryAt = now + settings.RetryDelayMax;
                break;
            case DeliveryOutcome.Failed when item.FailedAttempts + 1 >= settings.AttemptsMax:
                item.IsBecomingDeadLetter = true;
                outbox.Add(new GroupEffect.WriteDeadLetter(group, Lease(item), settlement.Error));
                break;
            case DeliveryOutcome.Failed:
                bucket.RetryAt = now + settings.DelayAfter(++item.FailedAttempts);
                break;
        }

        return true;
    }

    /// <summary>Takes back all messages that are given out, without counting an attempt.</summary>
    public void Abandon(TimeSpan now, Outbox outbox)
    {
        foreach (var token in _leases.Keys.ToArray())
        {
            Settle(new(token, DeliveryOutcome.Returned), now, outbox);
        }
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
        var (due, isDrained) = (TimeSpan.MaxValue, isLeaving);
        for (var left = _fetches.Count; left > 0; left--)
        {
            var (fetch, until) = _fetches.Dequeue();
            var deliveries = isDrained ? [] : Next(fetch, progress, now);
            isDrained = deliveries.IsEmpty;
            if (!isDrained || isLeaving || until <= now)
            {
                outbox.Add(new GroupEffect.Fetched(fetch.Call, deliveries));
                continue;
            }

            _fetches.Enqueue((fetch, until));
            due = until < due ? until : due;
        }

        _reader.Request(_buckets, progress, now, outbox);
        foreach (var bucket in _buckets)
        {
            due = bucket.LeaseDeadline < due ? bucket.LeaseDeadline : due;
            due = bucket.RetryAt > now && bucket.RetryAt < due ? bucket.RetryAt : due;
        }

        return due;
    }

    private ImmutableArray<GroupDelivery> Next(
        GroupCall.Fetch fetch, MessageFrontier progress, TimeSpan now)
    {
        var last = long.MaxValue;
        if (settings.RunsOnOneNode)
        {
            // All buckets act as one, so none may overtake another.
            last = _buckets.Count < Buckets.Count || !_buckets.All(bucket => bucket.IsReady(now))
                ? 0
                : _buckets.Min(bucket => bucket.Position ?? 0);
        }

        var oldest = new PriorityQueue<BucketQueue.Item, (long, int)>();
        foreach (var bucket in _buckets)
        {
            if (bucket.First is { } first && bucket.IsReady(now))
            {
                oldest.Enqueue(first, first.Order);
            }
        }

        var deliveries = ImmutableArray.CreateBuilder<GroupDelivery>();
        while (deliveries.Count < fetch.MessagesMax && oldest.TryDequeue(out var item, out _)
            && item.Entry!.Position <= last)
        {
            var verdict = Rules.Decide(item, progress);
            if (verdict == DeliveryRules.Verdict.Wait)
            {
                if (item == item.Bucket.First)
                {
                    item.Bucket.RetryAt = now + AgreementInterval;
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
            }
            else
            {
                deliveries.Add(Lease(item));
                item.Bucket.LeaseDeadline = now + fetch.AckTimeout ?? TimeSpan.MaxValue;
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
        return new(_token, item.FailedAttempts + 1, item.Entry!, item.Index);
    }
}
