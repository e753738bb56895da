using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Keeps the entries after a position from retention, for a limited time and size, so that a topic
/// actor can be replayed from there. A hold is stored among the
/// <see cref="TopicMarks"/>, so it also applies before the actor is attached.
/// </summary>
/// <param name="time">Tells when a hold has ended.</param>
internal sealed partial class ReplayHolds(TimeProvider time)
{
    private const int PageEntries = 1024;
    private const int PageBytes = 1024 * 1024;

    private readonly ConcurrentDictionary<(TopicId Topic, ConsumerOffset Mark), Scan> _scans =
        new();

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Creates the holds of an actor that do not exist yet.</summary>
    /// <param name="topic">The actor's topic.</param>
    /// <param name="actor">The actor's name.</param>
    /// <param name="holds">Positions, each with the end of its hold in Unix milliseconds.</param>
    /// <param name="bytesMax">The most bytes that one hold keeps.</param>
    /// <param name="releasesOthers">Whether to remove the actor's other holds.</param>
    /// <param name="store">The store.</param>
    public async Task SetAsync(
        TopicId topic, string actor, IEnumerable<(long After, long Until)> holds, long bytesMax,
        bool releasesOthers, IEntryStore store)
    {
        var own = $"{TopicMarks.Replay}{actor}/";
        var wanted = holds
            .Select(hold => new ConsumerOffset(
                FormattableString.Invariant($"{own}{hold.Until}/{bytesMax}"), hold.After))
            .ToArray();
        var stored = await new TopicMarks(store, topic).ListAsync(own, default)
            .ConfigureAwait(false);
        foreach (var mark in releasesOthers ? stored.Except(wanted) : [])
        {
            await RemoveAsync(topic, mark, store, default).ConfigureAwait(false);
        }

        foreach (var mark in wanted.Except(stored))
        {
            await store.WriteReaderAsync(topic, mark, default).ConfigureAwait(false);
        }
    }

    /// <summary>Marks the entries that are held as staying, and removes ended holds.</summary>
    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, IEntryStore store, CancellationToken stop)
    {
        var (topic, segments) = measured;
        var ranges = measured.Ranges;
        if (ranges is not { Count: > 0 } && !segments.Any(s => s.CanGo || s.IdleFloor > 0))
        {
            return measured;
        }

        foreach (var (_, first) in await ListAsync(topic, store, stop).ConfigureAwait(false))
        {
            measured = measured.Keeping(log => first.TryGetValue(log, out var seq) ? seq : null);
        }

        return measured;
    }

    /// <summary>Returns the end of each hold, and the first slot that it keeps of each log.
    /// </summary>
    public async Task<List<(long Until, IReadOnlyDictionary<LogId, long> First)>> ListAsync(
        TopicId topic, IEntryStore store, CancellationToken stop)
    {
        List<(long, IReadOnlyDictionary<LogId, long>)> holds = [];
        foreach (var mark in await store.ReadersAsync(topic, stop).ConfigureAwait(false))
        {
            if (TopicMarks.Is(mark.Name, TopicMarks.Replay)
                && await HeldByAsync(topic, mark, store, stop).ConfigureAwait(false) is { } first)
            {
                holds.Add((NumberIn(mark.Name.Split('/')[2]), first));
            }
        }

        return holds;
    }

    private static long NumberIn(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Returns the first held slot of each log; null if the hold has ended.</summary>
    private async Task<ConcurrentDictionary<LogId, long>?> HeldByAsync(
        TopicId topic, ConsumerOffset mark, IEntryStore store, CancellationToken stop)
    {
        var parts = mark.Name.Split('/');
        if (time.GetUtcNow().ToUnixTimeMilliseconds() >= NumberIn(parts[2]))
        {
            await RemoveAsync(topic, mark, store, stop).ConfigureAwait(false);
            return null;
        }

        // Each sweep reads only what has arrived since the last one.
        var bytesMax = NumberIn(parts[3]);
        var scan = _scans.GetOrAdd((topic, mark), _ => new() { Position = mark.Position });
        while (scan.Bytes <= bytesMax && await store
            .ReadDeliveredAsync(topic, scan.Position, PageEntries, PageBytes, stop)
            .ConfigureAwait(false) is { IsEmpty: false } page)
        {
            scan.Add(page);
            if (scan.Bytes > bytesMax)
            {
                HoldExceeded(Logger, parts[1]);
            }
        }

        return scan.Bytes <= bytesMax ? scan.First : null;
    }

    [LoggerMessage(
        227, LogLevel.Warning,
        "Retention no longer keeps the messages of unknown types that topic actor {name} has "
        + "skipped, because more than KeepUnknownBytes have arrived since.")]
    private static partial void HoldExceeded(ILogger logger, string name);

    private async Task RemoveAsync(
        TopicId topic, ConsumerOffset mark, IEntryStore store, CancellationToken stop)
    {
        Invariant.Holds(
            TopicMarks.Is(mark.Name, TopicMarks.Replay), "only the hold of a replay ends by time");
        _scans.TryRemove((topic, mark), out _);
        try
        {
            await store.RemoveReaderAsync(topic, mark.Name, stop).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // Retention must continue on a full disk. The hold ends by its time in any case.
        }
    }

    /// <summary>The entries after a hold's position, as far as they have been read.</summary>
    private sealed class Scan
    {
        /// <summary>About what a header and a signature take.</summary>
        private const int EntryOverhead = 256;

        private readonly Lock _gate = new();

        public ConcurrentDictionary<LogId, long> First { get; } = new();

        public long Position { get; set; }

        public long Bytes { get; private set; }

        /// <summary>Two callers can have read the same page.</summary>
        public void Add(IEnumerable<DeliveredEntry> page)
        {
            using var _ = _gate.EnterScope();
            foreach (var delivered in page.Where(delivered => delivered.Position > Position))
            {
                var (log, seq) = delivered.Entry.Dot;
                First[log] = Math.Min(seq, First.GetValueOrDefault(log, seq));
                Bytes += delivered.Entry.PayloadList.Length + EntryOverhead;
                Position = delivered.Position;
            }
        }
    }
}
