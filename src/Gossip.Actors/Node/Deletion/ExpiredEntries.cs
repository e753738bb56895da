using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Finds the oldest entries of each log whose messages have all expired, for
/// <c>retention.delete-expired</c>. It remembers the entry at which a search ended, so a log that
/// has nothing to delete is not read in every sweep.
/// </summary>
internal sealed class ExpiredEntries(NodeContext node, IEntryStore store, ReplayCheck replays)
{
    private const long Never = long.MaxValue;

    /// <summary>The bytes that one sweep reads of a topic.</summary>
    private const long BytesMax = 256 * 1024 * 1024;

    private readonly ConcurrentDictionary<TopicId, Dictionary<LogId, LiveEntry>> _live = new();

    /// <summary>Adds what has expired to a measurement to which all holds were applied.</summary>
    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, TopicName name, CancellationToken stop)
    {
        var verdict = node.Clock.Judge();
        if (!verdict.IsReliable || replays.IsReplayedHere(name))
        {
            return measured;
        }

        var deletable = DeletableSlotsOf(measured);
        var live = _live[measured.Topic] = _live.GetValueOrDefault(measured.Topic, [])
            .Where(log => log.Value.Expiry > verdict.ExpiredBy
                && deletable.TryGetValue(log.Key, out var slots) && slots.First <= log.Value.Seq)
            .ToDictionary();
        var due = deletable
            .Where(log => !live.TryGetValue(log.Key, out var entry) || entry.HasExpiredBefore)
            .ToArray();
        if (due.Length == 0
            || await replays.HasStateAsync(measured.Topic, stop).ConfigureAwait(false))
        {
            return measured;
        }

        var search = new Search(store, measured.Topic, verdict.ExpiredBy, live);
        foreach (var (log, slots) in due)
        {
            await search.ScanAsync(log, slots, stop).ConfigureAwait(false);
        }

        return measured with { ExpiredBelow = search.Floors.ToImmutableDictionary() };
    }

    private static Dictionary<LogId, SeqRange> DeletableSlotsOf(Signal.StorageMeasured measured) =>
        measured.Ranges is { } ranges
            ? ranges.Where(log => log.Value.First.Seq < log.Value.FloorMost).ToDictionary(
                log => log.Key, log => new SeqRange(log.Value.First.Seq, log.Value.FloorMost - 1))
            : measured.Segments.Where(s => s.CanGo).GroupBy(s => s.Log).ToDictionary(
                log => log.Key,
                log => new SeqRange(
                    Math.Max(1, log.Min(s => s.FloorAbove - s.Length.Slots)),
                    log.Max(s => s.FloorAbove) - 1));

    /// <summary>
    /// An expired latest value still hides older ones, also for peers that this node serves. An
    /// entry without messages, such as an erased one, does not hold up those after it.
    /// </summary>
    private static long ExpiryOf(Entry entry) => entry.Payloads
        .Select(payload => payload.HeaderOf(LatestHeaders.Key) is null
            ? MessageExpiry.Of(payload)?.ToUnixTimeMilliseconds() ?? Never
            : Never)
        .DefaultIfEmpty(0).Max();

    /// <summary>The first entry of a log that has not expired.</summary>
    /// <param name="Seq">Its slot.</param>
    /// <param name="Expiry">When its last message expires, in Unix milliseconds.</param>
    /// <param name="HasExpiredBefore">Whether expired entries were still stored below it.</param>
    private readonly record struct LiveEntry(long Seq, long Expiry, bool HasExpiredBefore);

    /// <summary>The search of one sweep in one topic.</summary>
    private sealed class Search(
        IEntryStore store, TopicId topic, long expiredBy, Dictionary<LogId, LiveEntry> live)
    {
        /// <summary>More than a sweep deletes, so that the next one follows at once.</summary>
        private long _entriesLeft = DeletionSteps.EntriesMax + 1;
        private long _bytesLeft = BytesMax;

        public Dictionary<LogId, long> Floors { get; } = [];

        private bool HasRoom => _entriesLeft > 0 && _bytesLeft > 0;

        public async Task ScanAsync(LogId log, SeqRange slots, CancellationToken stop)
        {
            try
            {
                await (HasRoom ? ReadAsync(log, slots, stop) : Task.CompletedTask)
                    .ConfigureAwait(false);
            }
            catch (StoreException e) when (e.Entry is not null)
            {
                // The store reports the damaged entry. The other logs must still be searched.
            }
        }

        private async Task ReadAsync(LogId log, SeqRange slots, CancellationToken stop)
        {
            await foreach (var entry in
                store.ScanAsync(topic, log, slots.First, slots.Last, stop).ConfigureAwait(false))
            {
                var expiry = ExpiryOf(entry);
                if (expiry is > 0 and not Never)
                {
                    expiry += await UndatedExpiry
                        .FindPostponementAsync(store, entry, expiredBy, stop).ConfigureAwait(false);
                }

                if (expiry > expiredBy)
                {
                    live[log] = new(entry.Dot.Seq, expiry, Floors.ContainsKey(log));
                    return;
                }

                if (expiry > 0)
                {
                    Floors[log] = entry.Dot.Seq + 1;
                    (_entriesLeft, _bytesLeft) = (_entriesLeft - 1, _bytesLeft - entry.Size);
                }

                if (!HasRoom)
                {
                    return;
                }
            }
        }
    }
}
