using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// Tells a new member where to begin each log of a topic. It dates the first entry of each segment,
/// and then single entries only in the segments in which the member's limits lie.
/// </summary>
internal sealed class HistoryStartReader(
    IEntryDates store, TopicId topic, Func<DatedEntry, EntryAge> ageOf)
{
    /// <summary>Each pass can move a limit in bytes into other segments.</summary>
    private const int PassesMax = 4;

    /// <summary>The segments of one pass. The largest come first, because they save the most.
    /// </summary>
    private const int SegmentsMax = 64;

    public async Task<ImmutableArray<Dot>> ReadAsync(KeepBounds bounds, CancellationToken stop)
    {
        var runs = await ReadSegmentsAsync(stop).ConfigureAwait(false);
        for (var pass = 0; pass < PassesMax; pass++)
        {
            var coarse = HistoryCut.FindBorders(runs, bounds).Where(run => !run.IsOneEntry)
                .OrderByDescending(run => run.Bytes).Take(SegmentsMax).ToHashSet();
            if (coarse.Count == 0)
            {
                break;
            }

            runs.RemoveAll(coarse.Contains);
            runs.AddRange(await ReadEntriesAsync(coarse, stop).ConfigureAwait(false));
        }

        return HistoryCut.FindStarts(runs, bounds);
    }

    /// <summary>Leaves out policy logs, and what this node has not delivered itself.</summary>
    private async Task<List<DatedRun>> ReadSegmentsAsync(CancellationToken stop)
    {
        var measured = await store.MeasureAsync(new(topic), stop).ConfigureAwait(false);
        (Segment Segment, SeqRange Slots)[] parts =
        [
            .. from segment in measured.Segments
               let range = measured.Ranges?.GetValueOrDefault(segment.Log)
               where range is not null
               let first = Math.Max(range.First.Seq, segment.FloorAbove - segment.Length.Slots)
               let last = Math.Min(range.FloorMost, segment.FloorAbove - 1)
               where first <= last
               select (segment, new SeqRange(first, last)),
        ];
        var dates = await store.ReadDatesAsync(
            topic, [.. parts.Select(part => new DateQuery(part.Segment.Log, part.Slots, 1))], stop)
            .ConfigureAwait(false);
        return
        [
            .. from found in parts.Zip(dates, (part, page) => (part.Segment, part.Slots, page))
               from entry in found.page
               select new DatedRun(
                   found.Segment.Log, new(entry.Seq, found.Slots.Last), found.Segment.Bytes,
                   ageOf(entry)),
        ];
    }

    private async Task<IEnumerable<DatedRun>> ReadEntriesAsync(
        IEnumerable<DatedRun> runs, CancellationToken stop)
    {
        ImmutableArray<DateQuery> queries =
            [.. runs.Select(run => new DateQuery(run.Log, run.Slots, (int)run.Slots.Count))];
        var dates = await store.ReadDatesAsync(topic, queries, stop).ConfigureAwait(false);
        return
            from found in queries.Zip(dates, (query, page) => (query.Log, page))
            from entry in found.page
            select new DatedRun(found.Log, new(entry.Seq, entry.Seq), entry.Bytes, ageOf(entry));
    }
}
