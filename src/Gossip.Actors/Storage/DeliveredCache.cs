using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Storage;

/// <summary>
/// Memory cache of the newest committed entries in delivery order, up to a size in bytes. Consumers
/// that follow a live topic read from it instead of the file.
/// </summary>
internal sealed class DeliveredCache
{
    /// <summary>
    /// Limit over all topics: room for a few commits of one peer's whole credit, which a consumer
    /// has not had time to read.
    /// </summary>
    private const long BytesMax = 16 * 1024 * 1024;

    /// <summary>Kept of earlier commits that nobody is about to read: two large entries.</summary>
    private const long EarlierBytesMax = 2 * 1024 * 1024;

    /// <summary>
    /// The same for small entries. Each one that survives a garbage collection lengthens its pause.
    /// </summary>
    private const int EarlierEntriesMax = 256;

    private readonly Lock _gate = new();

    /// <summary>By topic and position.</summary>
    private readonly Dictionary<TopicId, Dictionary<long, DeliveredEntry>> _topics = [];

    private readonly Queue<DeliveredEntry> _all = [];
    private readonly Dictionary<(TopicId Topic, LogId Log), long> _floors = [];

    /// <summary>The position after each topic's last page, whichever consumer read it.</summary>
    private readonly Dictionary<TopicId, long> _next = [];

    private long _bytes;

    /// <summary>
    /// Drops the topic if a commit may withdraw, remove or erase entries. Call it before.
    /// </summary>
    public void Invalidate(TopicCommit commit)
    {
        var topic = commit.Topic;
        lock (_gate)
        {
            var risen = commit.Logs
                .Where(l => l.FloorMax > _floors.GetValueOrDefault((topic, l.Log), 1))
                .ToList();
            risen.ForEach(l => _floors[(topic, l.Log)] = l.FloorMax);
            if (risen.Count > 0 || commit.Logs.Any(l => l.ClosedAt is not null))
            {
                _topics.Remove(topic);
            }

            if (commit is not { Erased: [], PartlyErased: [], Restored: [] })
            {
                Drop(topic);
            }
        }
    }

    /// <summary>Drops all that is known of a topic that was left.</summary>
    public void Forget(TopicId topic)
    {
        lock (_gate)
        {
            Drop(topic);
            _floors.Keys.Where(key => key.Topic == topic).ToList()
                .ForEach(key => _floors.Remove(key));
        }
    }

    /// <summary>
    /// Adds a commit's entries, after the commit and before consumers hear of it.
    /// </summary>
    public void Add(TopicCommit commit)
    {
        if (commit.Placements.IsEmpty)
        {
            return;
        }

        var entries = commit.Entries.ToDictionary(e => e.Dot);
        lock (_gate)
        {
            Evict(EarlierBytesMax, EarlierEntriesMax, sparesNext: true);
            foreach (var placement in commit.Placements)
            {
                if (entries.TryGetValue(placement.Dot, out var entry))
                {
                    Add(commit.Topic, new(placement.Position, Detached(entry))
                    {
                        IsLate = placement.IsLate,
                    });
                }
                else
                {
                    // The entry was stored earlier, and a page must not end at a gap.
                    _topics.Remove(commit.Topic);
                }
            }
        }
    }

    /// <summary>
    /// Adds the entries of a commit to a shared store together with those of other nodes. The topic
    /// is dropped unless these are all entries after a position, as they are stored.
    /// </summary>
    public void Follow(TopicCommit commit, StoreNews news, long after)
    {
        var own = commit.Entries.ToDictionary(entry => entry.Dot);
        var placed = commit.Placements.Zip(news.Positions)
            .Where(each => each.Second > after && own.ContainsKey(each.First.Dot))
            .Select(each => (Position: each.Second, Entry: own[each.First.Dot]))
            .UnionBy(news.Entries, each => each.Position).OrderBy(each => each.Position).ToList();
        lock (_gate)
        {
            if (placed.Count != news.Position - after || !news.Logs.IsEmpty || commit.IsRevision)
            {
                _topics.Remove(commit.Topic);
            }
            else if (placed.Count > 0)
            {
                Evict(EarlierBytesMax, EarlierEntriesMax, sparesNext: true);
                placed.ForEach(each => Add(commit.Topic, new(each.Position, Detached(each.Entry))));
            }
        }
    }

    /// <summary>Reads a page; null when the cache lacks the next position.</summary>
    public ImmutableArray<DeliveredEntry>? Read(
        TopicId topic, long after, int entriesMax, int bytesMax)
    {
        lock (_gate)
        {
            if (!_topics.TryGetValue(topic, out var cached) || !cached.ContainsKey(after + 1))
            {
                return null;
            }

            ImmutableArray<DeliveredEntry> page =
                [.. Following(cached, after).Page(d => d.Entry.Size, entriesMax, bytesMax)];
            _next[topic] = after + page.Length + 1;
            return page;
        }
    }

    private static IEnumerable<DeliveredEntry> Following(
        Dictionary<long, DeliveredEntry> cached, long position)
    {
        while (cached.TryGetValue(++position, out var delivered))
        {
            yield return delivered;
        }
    }

    private void Drop(TopicId topic)
    {
        _topics.Remove(topic);
        var kept = _all.Where(d => d.Entry.SignedHeader.Topic != topic).ToList();
        _all.Clear();
        kept.ForEach(_all.Enqueue);
        _bytes = kept.Sum(d => (long)d.Entry.Size);
    }

    private void Add(TopicId topic, DeliveredEntry delivered)
    {
        // A gap comes of a commit whose outcome was unknown, or that an older generation adds late.
        if (!_topics.TryGetValue(topic, out var cached)
            || !cached.ContainsKey(delivered.Position - 1))
        {
            _topics[topic] = cached = [];
        }

        cached[delivered.Position] = delivered;
        _all.Enqueue(delivered);
        _bytes += delivered.Entry.Size;
        Evict(BytesMax, int.MaxValue, sparesNext: false);
    }

    /// <summary>
    /// Drops the oldest entries. It may stop at one that a consumer reads next: reading from the
    /// disk is slower, so one that has to falls behind for good.
    /// </summary>
    private void Evict(long bytesMax, int entriesMax, bool sparesNext)
    {
        while ((_bytes > bytesMax || _all.Count > entriesMax) && _all.TryPeek(out var oldest))
        {
            var its = oldest.Entry.SignedHeader.Topic;
            if (sparesNext && _next.GetValueOrDefault(its) == oldest.Position)
            {
                return;
            }

            _bytes -= _all.Dequeue().Entry.Size;
            if (_topics.TryGetValue(its, out var old) && old.Remove(oldest.Position)
                && old.Count == 0)
            {
                _topics.Remove(its);
            }
        }
    }

    /// <summary>Copies an entry out of its frame, so that the frame can be freed.</summary>
    public static Entry Detached(Entry entry) =>
        IsAtHome(entry.SignedHeader.HeaderBytes, entry) && IsAtHome(entry.PayloadList, entry)
            ? entry
            : new(entry.SignedHeader.Detached(), entry.PayloadList.ToArray());

    private static bool IsAtHome(ReadOnlyMemory<byte> part, Entry entry) =>
        MemoryMarshal.TryGetArray(part, out var bytes) && bytes.Array!.Length <= 2 * entry.Size;
}
