using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>Consecutive entries of a log, which are dated by the oldest.</summary>
/// <param name="Log">The log.</param>
/// <param name="Slots">From the first entry to the last slot.</param>
/// <param name="Bytes">The size of the entries.</param>
/// <param name="Age">The age of the first entry.</param>
internal readonly record struct DatedRun(LogId Log, SeqRange Slots, long Bytes, EntryAge Age)
{
    public bool IsOneEntry => Slots.Count == 1;
}

/// <summary>
/// Finds where a topic's logs pass a node's limits. It errs toward fetching: a long run is never
/// skipped in part, and the last run of a log is always within the limits.
/// </summary>
internal static class HistoryCut
{
    /// <summary>
    /// Returns the last of each log's leading runs whose first entries are beyond the limits. An
    /// entry that arrived late is younger than those after it, and keeps them as in retention.
    /// </summary>
    public static List<DatedRun> FindBorders(List<DatedRun> runs, KeepBounds bounds)
    {
        var beyond = new HashSet<DatedRun>();
        var bytes = 0L;
        foreach (var run in runs.OrderBy(run => (run.Age.ForOrder, -run.Slots.First)))
        {
            bytes += run.Bytes;
            if ((bounds.Bytes > 0 && bytes > bounds.Bytes)
                || (bounds.Keep > TimeSpan.Zero
                    && run.Age.ForExpiry > bounds.Keep.TotalMilliseconds))
            {
                beyond.Add(run);
            }
        }

        return
        [
            .. runs.OrderBy(run => run.Slots.First).GroupBy(run => run.Log)
                .SelectMany(log => log.TakeWhile(beyond.Contains).TakeLast(1)),
        ];
    }

    /// <summary>Returns the first entry to fetch of each log that has history to skip.</summary>
    public static ImmutableArray<Dot> FindStarts(List<DatedRun> runs, KeepBounds bounds)
    {
        var logs = runs.ToLookup(run => run.Log, run => run.Slots.First);
        return
        [
            .. from border in FindBorders(runs, bounds)
               let first = border.Slots.First
               let next = logs[border.Log].Where(seq => seq > first).DefaultIfEmpty(first).Min()
               let start = border.IsOneEntry ? next : first
               where start > 1
               orderby start descending
               select new Dot(border.Log, start),
        ];
    }
}
