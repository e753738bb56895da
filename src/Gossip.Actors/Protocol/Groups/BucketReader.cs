namespace Gossip.Actors.Protocol;

/// <summary>
/// Fills the queues of a worker's buckets from the store. Normally one read serves all of them. A
/// bucket that is full, for example because its first message keeps failing, is left behind and
/// reads again later. So it delays no other, and memory does not grow with the backlog.
/// </summary>
internal sealed class BucketReader(GroupId group, long firstRequest, long readAheadBytes)
{
    /// <summary>A bucket with less takes a page that another one asked for.</summary>
    private readonly long _bytesHigh = 3 * readAheadBytes;

    private BucketQueue[] _locating = [];
    private long _request = firstRequest;
    private long _newest;
    private TimeSpan _requestedAt;
    private bool _isReading;
    private bool _isWatching;

    /// <summary>When the store was asked, if it has not answered yet.</summary>
    public TimeSpan? ReadingSince => _isReading ? _requestedAt : null;

    public void Request(
        List<BucketQueue> buckets, MessageFrontier progress, TimeSpan now, Outbox outbox)
    {
        if (_isReading)
        {
            return;
        }

        var (after, waiting, unlocated) = (long.MaxValue, long.MaxValue, 0UL);
        foreach (var bucket in buckets)
        {
            if (!bucket.IsClosing && bucket.Bytes < readAheadBytes)
            {
                after = Math.Min(after, bucket.Position ?? long.MaxValue);
                unlocated |= bucket.Position is null ? Buckets.Bit(bucket.Number) : 0;
            }
            else if (bucket.IsReady(now))
            {
                waiting = Math.Min(waiting, bucket.First!.Entry!.Position);
            }
        }

        // Enough older messages wait only for a handler. Reading on for the buckets that were just
        // emptied would leave theirs behind, and each bucket would end up reading for itself.
        after = waiting <= after ? long.MaxValue : after;
        _isReading = unlocated != 0 || after < _newest;
        _requestedAt = now;
        if (unlocated != 0)
        {
            _locating = [.. buckets.Where(bucket => bucket.Position is null)];
            outbox.Add(new GroupEffect.Locate(group, ++_request, unlocated, progress));
        }
        else if (after < _newest)
        {
            outbox.Add(new GroupEffect.Read(group, ++_request, after));
        }
        else if (after < long.MaxValue && !_isWatching)
        {
            _isWatching = true;
            outbox.Add(new GroupEffect.Watch(group, after));
        }
    }

    public void Take(GroupSignal signal, List<BucketQueue> buckets, MessageFrontier progress)
    {
        switch (signal)
        {
            case GroupSignal.Grown(_, var position):
                (_newest, _isWatching) = (Math.Max(_newest, position), false);
                break;
            case GroupSignal.Located(_, var request, var after) when request == _request:
                Array.ForEach(_locating, bucket => bucket.Position = after);
                (_newest, _isReading, _locating) = (Math.Max(_newest, after), false, []);
                break;
            case GroupSignal.PageRead(_, var request, var page) when request == _request:
                (_newest, _isReading) = (Math.Max(_newest, page.Through), false);
                foreach (var takers in buckets
                    .Where(b => !b.IsClosing && b.Bytes < _bytesHigh
                        && b.Position >= page.After && b.Position < page.Through)
                    .ToLookup(bucket => bucket.Position!.Value))
                {
                    Load(page, takers.Key, [.. takers], progress);
                }

                break;
        }
    }

    /// <summary>
    /// Splits each run of consecutive entries of a log into ranges, for each bucket: one that ends
    /// with each of its messages, and one for the rest. A gap in a log is in no range.
    /// </summary>
    private void Load(
        GroupPage page, long after, BucketQueue[] takers, MessageFrontier progress)
    {
        var byNumber = new BucketQueue?[Buckets.Count];
        Array.ForEach(takers, bucket => byNumber[bucket.Number] = bucket);
        var runs = new Dictionary<LogKey, Run>();
        foreach (var entry in page.Entries.Where(entry => entry.Position > after))
        {
            if (!runs.TryGetValue(entry.Log, out var run) || run.End != entry.SlotOf(0))
            {
                run?.Finish(takers);
                runs[entry.Log] = run = new(entry.Log, entry.SlotOf(0));
            }

            for (var index = 0; index < entry.Payloads.Length; index++)
            {
                var (number, slot) = (entry.BucketOf(index), entry.SlotOf(index));
                if (byNumber[number] is { } bucket && entry.Payloads[index].IsFor(group)
                    && !SnapshotPart.IsPart(entry.Payloads[index])
                    && !progress.Contains(entry.Log, slot, Buckets.Bit(number)))
                {
                    run.Add(bucket, slot.Next(entry.Payloads.Length), entry, index);
                }
            }

            run.End = new(run.End.Seq + 1, 0);
        }

        foreach (var run in runs.Values)
        {
            run.Finish(takers);
        }

        Array.ForEach(takers, bucket => bucket.EndPage(page));
    }

    private sealed class Run(LogKey log, MessageSlot start)
    {
        private readonly MessageSlot[] _queuedUpTo = [.. Enumerable.Repeat(start, Buckets.Count)];

        public MessageSlot End { get; set; } = start;

        public void Add(BucketQueue bucket, MessageSlot to, GroupEntry? entry, int index)
        {
            bucket.Add(log, _queuedUpTo[bucket.Number], to, entry, index);
            _queuedUpTo[bucket.Number] = to;
        }

        public void Finish(BucketQueue[] takers)
        {
            foreach (var bucket in takers.Where(bucket => _queuedUpTo[bucket.Number] < End))
            {
                Add(bucket, End, null, 0);
            }
        }
    }
}
