namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Fills the queues of a worker's buckets from the store. Normally one read serves all of them. A
/// bucket that is full, for example because one of its keys has most messages, is left behind and
/// reads again later. So it delays no other, and memory does not grow with the backlog.
/// </summary>
internal sealed class BucketReader(GroupId group, long firstRequest, EntryCache cache)
{
    /// <summary>A bucket with fewer read-aheads takes a page that another one asked for.</summary>
    private const int ReadAheadsTaken = 3;

    /// <summary>With thousands of holes, a search costs as much as reading so many pages.</summary>
    private const int PagesPerSearch = 4;

    private BucketQueue[] _locating = [];
    private long _lastRequest = firstRequest;
    private long _newest;
    private (long Request, TimeSpan At)? _reading;
    private (long Request, TimeSpan At, EntryCache.Item Entry)? _reloading;
    private bool _isWatching;

    /// <summary>Whether the last page was read for buckets that pass over finished work.</summary>
    private bool _wasPageHandled;

    /// <summary>When the store was asked, if it has not answered yet.</summary>
    public TimeSpan? ReadingSince => _reloading?.At ?? _reading?.At;

    /// <summary>A page is a small part of what a bucket reads ahead.</summary>
    private int PageBytes => (int)Math.Min(GroupPage.BytesMax, 2 * cache.ReadAheadBytes);

    public void Request(
        List<BucketQueue> buckets, MessageFrontier progress, TimeSpan now, Outbox outbox)
    {
        if (_reading is not null)
        {
            return;
        }

        var (after, latest, waiting, unlocated) = (long.MaxValue, -1L, long.MaxValue, 0UL);
        var readAhead = cache.ReadAheadBytes;
        foreach (var bucket in buckets)
        {
            if (bucket.IsServing && bucket.MustLocate)
            {
                unlocated |= Buckets.Bit(bucket.Number);
            }
            else if (bucket.IsServing && bucket.Bytes < readAhead)
            {
                after = Math.Min(after, bucket.Position);
                latest = Math.Max(latest, bucket.Position);
            }
            else if (bucket.IsReady(now))
            {
                waiting = Math.Min(waiting, bucket.First!.Entry.Position);
            }
        }

        // Buckets that search old pages for their waiting messages take turns with the others.
        var isTurnOfLatest = _wasPageHandled && latest >= 0 && latest < Math.Min(_newest, waiting);

        // Enough older messages wait only for a handler. Reading on for the buckets that were just
        // emptied would leave theirs behind, and each bucket would end up reading for itself.
        after = isTurnOfLatest ? latest : waiting <= after ? long.MaxValue : after;
        if (unlocated != 0 && !isTurnOfLatest)
        {
            _locating = [.. buckets.Where(bucket => Buckets.Has(unlocated, bucket.Number))];
            var known = progress.Union(MessageFrontier.Of(
                _locating.SelectMany(bucket => bucket.Messages.Select(bucket.RangeOf))));
            _reading = (++_lastRequest, now);
            outbox.Add(new GroupEffect.Locate(group, _lastRequest, unlocated, known));
        }
        else if (after < _newest)
        {
            (_reading, _wasPageHandled) = ((++_lastRequest, now), false);
            outbox.Add(new GroupEffect.Read(group, _lastRequest, after) { BytesMax = PageBytes });
        }

        // The latest buckets must learn of new messages while others are still behind.
        if (latest >= _newest && !_isWatching)
        {
            _isWatching = true;
            outbox.Add(new GroupEffect.Watch(group, latest));
        }
    }

    /// <summary>Reads an entry again that the cache has dropped.</summary>
    public void Reload(EntryCache.Item entry, TimeSpan now, Outbox outbox)
    {
        if (_reloading is null)
        {
            _reloading = (++_lastRequest, now, entry);
            outbox.Add(new GroupEffect.Read(group, _lastRequest, entry.Position - 1)
            {
                EntriesMax = cache.CountToReload(entry),
                BytesMax = PageBytes,
            });
        }
    }

    public void Take(
        GroupSignal signal, List<BucketQueue> buckets, MessageFrontier progress, ClockReading now)
    {
        var bytesBefore = cache.Bytes;
        switch (signal)
        {
            case GroupSignal.Grown(_, var position):
                (_newest, _isWatching) = (Math.Max(_newest, position), false);
                break;
            case GroupSignal.Located(_, var request, var after) when request == _reading?.Request:
                foreach (var bucket in _locating)
                {
                    bucket.Position = Math.Max(bucket.Position, after);
                    (bucket.MustLocate, bucket.HandledPages) = (false, 0);
                }

                (_newest, _reading, _locating) = (Math.Max(_newest, after), null, []);
                break;
            case GroupSignal.PageRead(_, var request, var page) when request == _reloading?.Request:
                cache.Reload(_reloading.Value.Entry, page);
                cache.Trim(cache.Bytes - bytesBefore);
                _reloading = null;
                break;
            case GroupSignal.PageRead(_, var request, var page) when request == _reading?.Request:
                (_newest, _reading) = (Math.Max(_newest, page.Through), null);
                var bytesMax = ReadAheadsTaken * cache.ReadAheadBytes;
                foreach (var takers in buckets
                    .Where(b => b.IsServing && !b.MustLocate && b.Bytes < bytesMax
                        && b.Position >= page.After && b.Position < page.Through)
                    .ToLookup(bucket => bucket.Position))
                {
                    Load(page, takers.Key, [.. takers], progress, now);
                }

                cache.Trim(cache.Bytes - bytesBefore);
                break;
        }
    }

    private void Load(
        GroupPage page, long after, BucketQueue[] takers, MessageFrontier progress,
        ClockReading now)
    {
        var byNumber = new BucketQueue?[Buckets.Count];
        Array.ForEach(takers, bucket => byNumber[bucket.Number] = bucket);
        var runs = new Dictionary<LogKey, Run>();
        var (hasHandled, hasUnhandled) = (false, false);
        foreach (var entry in page.Entries.Where(entry => entry.Position > after))
        {
            if (!runs.TryGetValue(entry.Log, out var run) || run.End != entry.SlotOf(0))
            {
                run?.Finish();
                runs[entry.Log] = run = new(entry.Log, entry.SlotOf(0), takers);
            }

            for (var index = 0; index < entry.Payloads.Length; index++)
            {
                if (byNumber[entry.BucketOf(index)] is not { } bucket
                    || entry.Payloads[index].IsErased || !entry.Payloads[index].IsFor(group)
                    || LatestHeaders.IsSnapshot(entry.Payloads[index]))
                {
                    continue;
                }

                if (progress.Contains(entry.Log, entry.SlotOf(index), Buckets.Bit(bucket.Number)))
                {
                    hasHandled = true;
                }
                else
                {
                    hasUnhandled = true;
                    run.Add(bucket.Add(entry, index, now));
                }
            }

            run.End = new(run.End.Seq + 1, 0);
        }

        foreach (var run in runs.Values)
        {
            run.Finish();
        }

        // After a takeover, hours of finished work can lie between two waiting messages.
        _wasPageHandled |= hasHandled;
        foreach (var bucket in takers)
        {
            bucket.EndPage(page);
            bucket.HandledPages = hasHandled && !hasUnhandled ? bucket.HandledPages + 1 : 0;
            bucket.MustLocate = bucket.HandledPages >= PagesPerSearch;
        }
    }

    /// <summary>
    /// Divides consecutive entries of a log into ranges, for each bucket: one that begins with each
    /// of its messages. A gap in a log is in no range.
    /// </summary>
    private sealed class Run
    {
        private readonly QueuedMessage?[] _last = new QueuedMessage?[Buckets.Count];
        private readonly LogKey _log;
        private readonly MessageSlot _start;
        private readonly BucketQueue[] _takers;

        public Run(LogKey log, MessageSlot start, BucketQueue[] takers)
        {
            (_log, _start, _takers, End) = (log, start, takers, start);
            foreach (var bucket in takers)
            {
                _last[bucket.Number] = bucket.ResumeLog(log, start);
            }
        }

        public MessageSlot End { get; set; }

        public void Add(QueuedMessage message)
        {
            Extend(message.Bucket, message.Place.Slot);
            _last[message.Bucket.Number] = message;
        }

        public void Finish()
        {
            foreach (var bucket in _takers)
            {
                Extend(bucket, End);
                if (_last[bucket.Number] is { } last)
                {
                    bucket.SuspendLog(last);
                }
            }
        }

        private void Extend(BucketQueue bucket, MessageSlot to)
        {
            if (_last[bucket.Number] is { } last)
            {
                Invariant.Holds(last.Place.Slot < to, "a message's range contains the message");
                last.End = to;
            }
            else if (_start < to)
            {
                bucket.Skip(_log, _start, to);
            }
        }
    }
}
