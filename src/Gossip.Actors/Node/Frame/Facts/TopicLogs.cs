using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>The heads of a topic's logs at some moment.</summary>
/// <param name="Heads">In their sort order, the oldest first.</param>
/// <param name="Clock">What the node had delivered.</param>
/// <param name="Position">The topic's last position at that moment.</param>
internal sealed record HeadList(ImmutableArray<LogHead> Heads, VectorClock Clock, long Position);

/// <summary>
/// Remembers for all readers of a topic what has been computed or read about each of its logs, so
/// that an old log is hashed and read from the store only once. Thread-safe.
/// </summary>
internal sealed class TopicLogs(TopicId topic)
{
    private readonly Lock _gate = new();
    private readonly SlotFrontier<long> _delivered = new(last => [new(1, last)]);
    private readonly SlotFrontier<IntervalSet> _missing = new(slots => slots);
    private readonly ConcurrentDictionary<LogId, LogHead> _heads = new();
    private MessageFrontier _deleted = MessageFrontier.Empty;
    private volatile HeadList _lastHeads = new([], VectorClock.Zero, 0);

    /// <summary>The last result of <see cref="ReadHeadsAsync"/>.</summary>
    public HeadList LastHeads => _lastHeads;

    public AbsentLogs Absent { get; } = new();

    /// <summary>
    /// The entry that was last looked up in each log, with the topic's numbers of disturbances and
    /// losses at that time. Only after one of those can a slot hold another entry.
    /// </summary>
    public ConcurrentDictionary<LogId, (LogAnchor Anchor, (long, long) Version)> Anchors { get; } =
        new();

    public LogKey KeyOf(LogId log) => _heads.GetValueOrDefault(log)?.Log ?? LogKey.Of(log);

    public MessageFrontier FrontierOf(VectorClock clock)
    {
        lock (_gate)
        {
            return _delivered.Convert(clock.Components);
        }
    }

    /// <summary>Returns the missing slots, and those of them that begin a log.</summary>
    public (MessageFrontier All, MessageFrontier Deleted) MissingIn(StatusView.Delivery? delivery)
    {
        lock (_gate)
        {
            var before = _missing.Current;
            var all = _missing.Convert(delivery?.Missing ?? []);
            var changed = all.LogsThatDifferFrom(before);
            _deleted = _deleted.WithoutLogsOf(changed).Union(MessageFrontier.Of(
                all.InLogsOf(changed).Ranges.Where(range => range.From.Seq == 1)));
            return (all, _deleted);
        }
    }

    /// <summary>
    /// What a reader that starts at the end has left behind. A gap stays outside, so that what it
    /// yields is delivered late. The deleted beginning of a log does not: another node may still
    /// have it, and the reader has not asked for it.
    /// </summary>
    public MessageFrontier PastOf(StatusView.Delivery? delivery)
    {
        var (missing, deleted) = MissingIn(delivery);
        return FrontierOf(delivery?.Clock ?? VectorClock.Zero).Except(missing.Except(deleted));
    }

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<HeadList> ReadHeadsAsync(
        IEntryStore store, StatusView.Delivery? delivery, CancellationToken stop)
    {
        var clock = delivery?.Clock ?? VectorClock.Zero;
        if (_lastHeads is var last && ReferenceEquals(last.Clock, clock))
        {
            return last;
        }

        var heads = ImmutableArray.CreateBuilder<LogHead>();
        foreach (var (log, seq) in clock.Components)
        {
            if (!_heads.TryGetValue(log, out var head) || head.Seq != seq || head.Time == 0)
            {
                head = await ReadHeadAsync(store, new(log, seq), stop).ConfigureAwait(false);
                _heads[log] = head;
            }

            heads.Add(head);
        }

        if (_heads.Count > heads.Count)
        {
            foreach (var forgotten in _heads.Keys.Except(clock.Components.Keys))
            {
                _heads.TryRemove(forgotten, out _);
            }
        }

        heads.Sort();
        return _lastHeads = new(heads.DrainToImmutable(), clock, delivery?.Position ?? 0);
    }

    /// <summary>Returns the heads as they were at a time, where the store still has them.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<ImmutableArray<LogHead>> RewindAsync(
        IEntryStore store, HeadList present, long time, CancellationToken stop)
    {
        var heads = present.Heads.ToDictionary(head => head.Log);
        foreach (var (log, seq) in await IOrderIndex.Of(store, topic)
            .FirstSinceAsync(topic, time + 1, stop).ConfigureAwait(false))
        {
            if (seq > 1 && await ReadHeadAsync(store, new(log, seq - 1), stop).ConfigureAwait(false)
                is { Time: > 0 } earlier)
            {
                heads[earlier.Log] = earlier;
            }
        }

        return [.. heads.Values.Order()];
    }

    /// <summary>Returns null if the store has no readable header in the slot.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<SignedHeader?> FindHeaderAsync(
        IEntryStore store, Dot dot, CancellationToken stop)
    {
        try
        {
            var found = await HeaderReader.ReadAsync(store, topic, dot, stop).ConfigureAwait(false);
            return found.FirstOrDefault();
        }
        catch (StoreException e) when (e.Entry is not null)
        {
            // A damaged entry must not stop readers that do not need it.
            return null;
        }
    }

    private async Task<LogHead> ReadHeadAsync(IEntryStore store, Dot dot, CancellationToken stop)
    {
        var found = await FindHeaderAsync(store, dot, stop).ConfigureAwait(false);
        return new(KeyOf(dot.Log), dot.Seq, found?.Header.Time ?? 0);
    }
}
