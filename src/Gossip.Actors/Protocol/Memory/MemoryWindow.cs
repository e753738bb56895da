namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Deletes the oldest entries of a memory topic, whether they were delivered and read or not. Ages
/// follow the monotonic clock, so a wrong wall clock expires nothing.
/// </summary>
internal sealed class MemoryWindow(TopicState topic, Delivery delivery)
{
    /// <summary>What the objects of an entry take beside its bytes, with their indexes.</summary>
    public const int EntryOverhead = 1024;

    /// <summary>Readers get this long for an entry that was about to expire on arrival.</summary>
    private static readonly TimeSpan ReadTime = TimeSpan.FromSeconds(1);

    /// <summary>Each floor deletes an entry. The number keeps equal times in order.</summary>
    private readonly PriorityQueue<Held, (TimeSpan Written, long Number)> _entries = new();

    private long _added;
    private long _newestBytes;

    public long Bytes { get; private set; }

    /// <summary>Adds the entries of a commit.</summary>
    public void Add(PendingCommit stored, TimeSpan keep, TimeSpan now)
    {
        var before = Bytes;
        var ageMax = keep > ReadTime ? keep - ReadTime : TimeSpan.Zero;
        foreach (var entry in stored.Entries.Where(entry => !entry.Header.IsPolicy))
        {
            var told = stored.Ages?.GetValueOrDefault(entry.Dot).Age.ForExpiry ?? 0;
            var age = TimeSpan.FromMilliseconds(Math.Min(told, ageMax.TotalMilliseconds));
            Add(entry, now - age, now);
        }

        _newestBytes = Bytes > before ? Bytes - before : _newestBytes;
    }

    /// <summary>Adds what the store has kept through a restart of the topic's actor, as if new.
    /// </summary>
    public void AddStored(IEnumerable<Entry> stored, TimeSpan now)
    {
        foreach (var entry in stored.Where(entry => !entry.Header.IsPolicy))
        {
            Add(entry, now, now);
        }
    }

    /// <summary>Deletes the entries that were written before a time.</summary>
    public void Expire(TimeSpan before) =>
        DeleteWhile(() => _entries.TryPeek(out _, out var oldest) && oldest.Written <= before);

    /// <summary>
    /// Deletes entries down to a size, and returns how many. The size of the newest commit always
    /// fits, so that a message that is larger than the quota can still be read.
    /// </summary>
    public int ShrinkTo(long bytes) => DeleteWhile(() => Bytes > Math.Max(bytes, _newestBytes));

    /// <summary>Returns the highest entry of each log that had arrived before a time.</summary>
    public IEnumerable<Dot> FindLastArrivedBefore(TimeSpan time) =>
        from item in _entries.UnorderedItems
        where item.Element.Arrived < time
        group item.Element.Floor.Seq by item.Element.Floor.Log into floors
        select new Dot(floors.Key, floors.Max() - 1);

    /// <summary>
    /// Returns the earliest time since which at most so many bytes have arrived; null if all fit.
    /// </summary>
    public TimeSpan? FindArrivalOfNewest(long bytes)
    {
        var entries = _entries.UnorderedItems.Select(item => item.Element);
        foreach (var entry in entries.OrderByDescending(entry => entry.Arrived))
        {
            bytes -= entry.Bytes;
            if (bytes < 0)
            {
                return entry.Arrived + TimeSpan.FromTicks(1);
            }
        }

        return null;
    }

    private void Add(Entry entry, TimeSpan written, TimeSpan arrived)
    {
        var floor = entry.Dot.Seq + (StoredPolicy.Includes(entry, topic) ? 0 : 1);
        var bytes = entry.Size + EntryOverhead;
        _entries.Enqueue(new(new(entry.Dot.Log, floor), bytes, arrived), (written, _added++));
        Bytes += bytes;
    }

    private int DeleteWhile(Func<bool> isDue)
    {
        var before = _entries.Count;
        var floors = new SortedDictionary<LogId, long>();
        while (isDue() && _entries.TryDequeue(out var oldest, out _))
        {
            var (log, floor) = oldest.Floor;
            floors[log] = Math.Max(floor, floors.GetValueOrDefault(log));
            Bytes -= oldest.Bytes;
        }

        foreach (var (log, floor) in floors)
        {
            RaiseFloor(log, floor);
        }

        Invariant.Holds(
            _entries.Count == 0 ? Bytes == 0 : Bytes > 0, "a memory topic miscounted its bytes");
        if (_entries.Count == 0)
        {
            _entries.TrimExcess();
        }

        return before - _entries.Count;
    }

    private void RaiseFloor(LogId id, long floor)
    {
        if (!topic.Logs.TryGetValue(id, out var log))
        {
            return;
        }

        var wasUndelivered = log.NextToDeliver < Math.Min(floor, log.End);
        LogTruncation.Expire(topic, log, floor);

        // Otherwise the next delivery of the log reports them.
        if (wasUndelivered && log.HoldsNothing)
        {
            delivery.ReportMissed(1);
        }
    }

    private readonly record struct Held(Dot Floor, long Bytes, TimeSpan Arrived);
}
