namespace Gossip.Actors.Storage;

/// <summary>
/// Statistics of one log's entries before its closure, updated with each change instead of counted.
/// </summary>
internal readonly record struct LogStatistics(
    long Entries, long Payloads, long Bytes, long Oldest, long Newest)
{
    public static LogStatistics Of(IEnumerable<Entry> entries) =>
        entries.Aggregate(default(LogStatistics), (sum, entry) => sum.Add(entry));

    public LogStatistics Add(Entry entry) => Add(
        new LogStatistics(1, entry.MessageCount, entry.Size, entry.Header.Time, entry.Header.Time));

    public LogStatistics Add(LogStatistics more) => more.Entries == 0 ? this : new(
        Entries + more.Entries,
        Payloads + more.Payloads,
        Bytes + more.Bytes,
        Entries == 0 ? more.Oldest : Math.Min(Oldest, more.Oldest),
        Entries == 0 ? more.Newest : Math.Max(Newest, more.Newest));

    /// <summary>Subtracts erased payloads and their bytes.</summary>
    public LogStatistics Less(int payloads, long bytes) =>
        this with { Payloads = Payloads - payloads, Bytes = Bytes - bytes };

    /// <summary>Subtracts removed entries; the oldest that is left has this time.</summary>
    public LogStatistics Without(LogStatistics gone, long oldest) => new(
        Entries - gone.Entries,
        Payloads - gone.Payloads,
        Bytes - gone.Bytes,
        oldest,
        Newest);

    /// <summary>Sums up a topic's logs, except those without an undisputed entry.</summary>
    public static StoreStatistics Sum(IEnumerable<LogStatistics> tallies)
    {
        var held = tallies.Where(t => t.Entries > 0).ToList();
        return held.Count == 0
            ? new(0, 0, 0, 0, 0, 0)
            : new(
                held.Sum(t => t.Entries),
                held.Sum(t => t.Payloads),
                held.Sum(t => t.Bytes),
                held.Count,
                held.Min(t => t.Oldest),
                held.Max(t => t.Newest));
    }
}
