using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Fingerprints of the durable erasures of a topic. Memory grows with the number of logs that have
/// erasures, not with the number of erasures. Only erasures that the policy permits, and that lie
/// before the end of their log, are counted, because all nodes agree on those.
/// </summary>
internal sealed class ErasureTallies
{
    private readonly TopicState _topic;
    private readonly SortedDictionary<LogId, LogTallies> _logs = [];
    private readonly SortedSet<LogId> _newlyVoid = [];

    public ErasureTallies(TopicState topic, IEnumerable<ErasureTally> stored)
    {
        _topic = topic;
        foreach (var log in stored.GroupBy(tally => tally.Log))
        {
            Replace(log.Key, topic.EndOf(log.Key), log);
        }

        _newlyVoid.Clear();
    }

    /// <summary>Stands for all counted erasures of the topic; 0 if there are none.</summary>
    public UInt128 Root { get; private set; }

    public bool IsEmpty => _logs.Count == 0;

    /// <summary>The logs that have counted erasures, in order.</summary>
    public IEnumerable<ErasedLog> Logs => _logs
        .Where(log => log.Value.Counted.Count > 0)
        .Select(log => new ErasedLog(log.Key, log.Value.Counted));

    /// <summary>The logs with erasures whose signer may no longer erase.</summary>
    public IEnumerable<LogId> LogsWithVoid => _logs.Keys.Where(HasVoid);

    public bool HasVoid(LogId log) => _logs.GetValueOrDefault(log)?.Void > 0;

    /// <summary>Takes the logs in which such erasures have appeared since the last call.</summary>
    public LogId[] TakeNewlyVoid()
    {
        LogId[] logs = [.. _newlyVoid];
        _newlyVoid.Clear();
        return logs;
    }

    public ErasureFingerprint Of(LogId log) => _logs.GetValueOrDefault(log)?.Counted ?? default;

    /// <summary>The keys whose erasures of this log are counted.</summary>
    public ImmutableHashSet<Did> SignersOf(LogId log) =>
        _logs.TryGetValue(log, out var tallies)
            ? [.. tallies.BySigner.Keys.Where(by => _topic.Policy.MayErase(log, by))]
            : [];

    /// <summary>The keys that have erased in each log, whether they still may or not.</summary>
    public IEnumerable<(LogId Log, Did By)> Signers =>
        _logs.SelectMany(log => log.Value.BySigner.Keys.Select(by => (log.Key, by)));

    /// <summary>Whether the store may have a tombstone for this slot.</summary>
    public bool MayCover(Dot dot) => _logs.TryGetValue(dot.Log, out var tallies)
        && tallies.BySigner.Values.Any(tally => dot.Seq <= tally.Last);

    /// <summary>Whether the end of the log has moved since its erasures were counted.</summary>
    public bool NeedsRecount(LogId log) =>
        _logs.TryGetValue(log, out var tallies) && tallies.End != _topic.EndOf(log);

    /// <summary>Takes the result of counting a log's erasures up to a new end.</summary>
    public void Replace(LogId log, long end, IEnumerable<ErasureTally> counted)
    {
        var tallies = TalliesOf(log, end);
        (tallies.End, tallies.BySigner) = (end, counted.ToDictionary(tally => tally.By));
        Sum(log, tallies);
    }

    /// <summary>Counts new tombstones of a log, each with the one that it replaces.</summary>
    public void Add(LogId log, long end, IEnumerable<(Erasure New, Erasure? Replaced)> changes)
    {
        var tallies = TalliesOf(log, end);
        var bySigner = tallies.BySigner;
        foreach (var (added, replaced) in changes)
        {
            tallies.Subtract(replaced);
            bySigner[added.By] =
                (bySigner.GetValueOrDefault(added.By) ?? new(log, added.By, default, 0))
                .With(added, end);
        }

        Sum(log, tallies);
    }

    public void Remove(Erasure erasure)
    {
        if (_logs.TryGetValue(erasure.Dot.Log, out var tallies))
        {
            tallies.Subtract(erasure);
            Sum(erasure.Dot.Log, tallies);
        }
    }

    /// <summary>Follows a change of who may erase.</summary>
    public void Review()
    {
        foreach (var (log, tallies) in _logs)
        {
            Sum(log, tallies);
        }
    }

    private LogTallies TalliesOf(LogId log, long end) =>
        _logs.TryGetValue(log, out var tallies) ? tallies : _logs[log] = new() { End = end };

    private void Sum(LogId log, LogTallies tallies)
    {
        var counted = tallies.BySigner.Values
            .Where(tally => _topic.Policy.MayErase(log, tally.By))
            .Aggregate(default(ErasureFingerprint), (all, next) => all.With(next.Fingerprint));
        var voided = tallies.BySigner.Values.Sum(tally => tally.Fingerprint.Count) - counted.Count;
        if (voided > tallies.Void)
        {
            _newlyVoid.Add(log);
        }

        tallies.Void = voided;
        if (counted != tallies.Counted)
        {
            Root += HashOf(counted) - HashOf(tallies.Counted);
            tallies.Counted = counted;
        }
    }

    private static UInt128 HashOf(ErasureFingerprint fingerprint)
    {
        Span<byte> bytes = stackalloc byte[24];
        BinaryPrimitives.WriteInt64BigEndian(bytes, fingerprint.Count);
        BinaryPrimitives.WriteUInt128BigEndian(bytes[8..], fingerprint.Sum);
        return fingerprint.Count == 0 ? 0 : Hash.Of("gossip/erased-log/1", bytes).Prefix;
    }

    private sealed class LogTallies
    {
        public required long End { get; set; }

        public Dictionary<Did, ErasureTally> BySigner { get; set; } = [];

        public ErasureFingerprint Counted { get; set; }

        /// <summary>The number of erasures whose signer may no longer erase.</summary>
        public long Void { get; set; }

        public void Subtract(Erasure? erasure)
        {
            if (erasure?.Dot.Seq < End && BySigner.TryGetValue(erasure.By, out var tally))
            {
                BySigner[tally.By] = tally with
                {
                    Fingerprint = tally.Fingerprint.Without(erasure),
                };
            }
        }
    }
}
