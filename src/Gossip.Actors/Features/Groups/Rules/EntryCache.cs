namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Holds the entries of one worker's queued messages, within a limit in bytes. Beyond that, it
/// drops those that it has held longest, and they are read again when their messages are due. So a
/// message that waits, for whatever reason, keeps no memory from the others.
/// </summary>
/// <param name="budget">Is shared by all workers of the node.</param>
/// <param name="readAheadMax">The worker's own limit on <see cref="ReadAheadBytes"/>.</param>
internal sealed class EntryCache(EntryCache.Budget budget, long readAheadMax)
{
    /// <summary>Room for the buckets that read ahead, and for those that are a little behind.
    /// </summary>
    private const int ReadAheadsHeld = 4;

    /// <summary>Smaller reads would cost more than the memory that they save.</summary>
    private const long ReadAheadMin = 32 * 1024;

    /// <summary>One read includes so many entries that nobody needs, to reach the next.</summary>
    private const int GapMax = 8;

    private readonly Dictionary<long, Item> _items = [];
    private readonly LinkedList<Item> _loaded = [];

    /// <summary>A bucket with fewer bytes asks for a page.</summary>
    public long ReadAheadBytes =>
        Math.Min(readAheadMax, Math.Max(ReadAheadMin, budget.Share / ReadAheadsHeld));

    public long Bytes { get; private set; }

    /// <summary>Returns the item of an entry, and counts one more message that needs it.</summary>
    public Item Use(GroupEntry entry, TimeSpan now)
    {
        if (!_items.TryGetValue(entry.Position, out var item) || item.Id != entry.Entry.Id)
        {
            _items[entry.Position] = item = new(entry, now);
        }

        item.Users++;
        if (item.Content is null)
        {
            Load(item, entry);
        }

        return item;
    }

    public void Release(Item item)
    {
        Invariant.Holds(item.Users > 0, "each message releases its entry once");
        if (--item.Users == 0)
        {
            Unload(item);
            if (_items.Remove(item.Position, out var current) && current != item)
            {
                _items[item.Position] = current;
            }
        }
    }

    /// <summary>Counts the entries from this one on that are worth reading with it.</summary>
    public int CountToReload(Item first)
    {
        var last = first.Position;
        for (var next = last + 1;
            next <= last + GapMax && next < first.Position + GroupPage.EntriesMax;
            next++)
        {
            last = _items.GetValueOrDefault(next) is { Content: null } ? next : last;
        }

        return (int)(last - first.Position + 1);
    }

    /// <summary>Takes a page that was read again for an item.</summary>
    public void Reload(Item wanted, GroupPage page)
    {
        foreach (var entry in page.Entries)
        {
            if (_items.GetValueOrDefault(entry.Position) is { Content: null } item
                && item.Id == entry.Entry.Id)
            {
                item.IsErased = entry.Payloads.Length != item.MessageCount;
                Load(item, entry);
            }
        }

        wanted.IsGone = wanted.Content is null;
    }

    /// <summary>Keeps the limits, but spares the page that has just come, or no work could begin.
    /// </summary>
    /// <param name="newBytes">What that page has added.</param>
    public void Trim(long newBytes)
    {
        while (Bytes > Math.Max(newBytes, ReadAheadsHeld * ReadAheadBytes))
        {
            Unload(_loaded.First!.Value);
        }

        while (budget.IsExceeded
            && budget.Holders.MaxBy(cache => cache.Bytes - (cache == this ? newBytes : 0))
                is { } largest
            && (largest != this || Bytes > newBytes))
        {
            largest.Unload(largest._loaded.First!.Value);
        }
    }

    private void Load(Item item, GroupEntry entry)
    {
        (item.Content, item.Node) = (entry, _loaded.AddLast(item));
        Count(entry.Bytes);
    }

    private void Unload(Item item)
    {
        if (item.Content is { } entry)
        {
            _loaded.Remove(item.Node!);
            (item.Content, item.Node) = (null, null);
            Count(-entry.Bytes);
        }
    }

    private void Count(long change)
    {
        if (Bytes == 0)
        {
            budget.Holders.Add(this);
        }

        (Bytes, budget.Bytes) = (Bytes + change, budget.Bytes + change);
        Invariant.Holds(Bytes >= 0 && Bytes <= budget.Bytes, "the budget counts every cache");
        if (Bytes == 0)
        {
            budget.Holders.Remove(this);
        }
    }

    /// <summary>The memory that the caches of all workers on a node may take together.</summary>
    internal sealed class Budget(long bytesMax)
    {
        /// <summary>Lets eight groups read ahead in full.</summary>
        public const long BytesMax = 64 * 1024 * 1024;

        /// <summary>The caches that are not empty.</summary>
        public List<EntryCache> Holders { get; } = [];

        public long Bytes { get; set; }

        public bool IsExceeded => Bytes > bytesMax;

        public long Share => bytesMax / Math.Max(1, Holders.Count);
    }

    /// <summary>An entry with queued messages.</summary>
    internal sealed class Item(GroupEntry entry, TimeSpan readAt)
    {
        public long Position { get; } = entry.Position;

        public EntryId Id { get; } = entry.Entry.Id;

        public LogKey Log { get; } = entry.Log;

        public long Seq { get; } = entry.Entry.Header.Seq;

        public int MessageCount { get; } = entry.Payloads.Length;

        public TimeSpan ReadAt => readAt;

        /// <summary>Null while it is not in memory.</summary>
        public GroupEntry? Content { get; set; }

        public LinkedListNode<Item>? Node { get; set; }

        public int Users { get; set; }

        /// <summary>Whether it had no messages any longer when it was read again.</summary>
        public bool IsErased { get; set; }

        /// <summary>Whether it was deleted or withdrawn before it was read again.</summary>
        public bool IsGone { get; set; }
    }
}
