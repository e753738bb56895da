namespace Gossip.FusionCache;

/// <summary>
/// The latest changes of all instances of a cache, from which it writes a <see cref="Welcome"/>.
/// Thread-safe.
/// </summary>
/// <param name="clock">It must never run ahead, or a change would look older than it is.</param>
internal sealed class ChangeJournal(TimeProvider clock)
{
    /// <summary>It is about 1,000 changes, and half of the largest message by default.</summary>
    private const int BytesMax = 128 * 1024;

    /// <summary>The most bytes that JSON needs for a change in addition to its notification.
    /// </summary>
    private const int AgeBytesMax = 32;

    private readonly Lock _gate = new();
    private readonly Queue<Item> _items = [];
    private long _bytes;
    private long _completeSince = clock.GetTimestamp();

    public void Add(string sender, Notification change)
    {
        var bytes = change.EstimateBytes() + AgeBytesMax;
        lock (_gate)
        {
            _items.Enqueue(new(sender, change, clock.GetTimestamp(), bytes));
            _bytes += bytes;
            ShrinkTo(BytesMax);
        }
    }

    /// <summary>Records that any change until now may be missing.</summary>
    public void NoteLoss()
    {
        lock (_gate)
        {
            _completeSince = clock.GetTimestamp();
        }
    }

    /// <summary>
    /// Returns the changes of some senders, for as much of a period as they are all the changes.
    /// </summary>
    public (TimeSpan Covers, ILookup<string, RecentChange> Changes) Read(
        HashSet<string> senders, TimeSpan period, int bytesMax)
    {
        lock (_gate)
        {
            ShrinkTo(bytesMax);
            var now = clock.GetTimestamp();
            var omitted = _items.Where(item => !senders.Contains(item.Sender));
            var since = omitted.Select(item => item.At).Append(_completeSince).Max();
            var covers = Math.Min(period.Ticks, AgeOf(since));
            var changes = _items.Where(item => AgeOf(item.At) <= covers).ToLookup(
                item => item.Sender, item => new RecentChange(AgeOf(item.At), item.Change));
            return (new(covers), changes);

            long AgeOf(long timestamp) => clock.GetElapsedTime(timestamp, now).Ticks;
        }
    }

    private void ShrinkTo(int bytesMax)
    {
        while (_bytes > bytesMax && _items.TryDequeue(out var oldest))
        {
            _bytes -= oldest.Bytes;
            _completeSince = Math.Max(_completeSince, oldest.At);
        }
    }

    private readonly record struct Item(string Sender, Notification Change, long At, long Bytes);
}
