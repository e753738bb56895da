using System.Buffers.Binary;
using System.Collections.Immutable;
using System.IO.Compression;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// What a reader has passed of a topic's old logs, without their names. The node that resumes takes
/// the names from its own list of heads, and a digest proves that it has the right ones. Logs for
/// which that proof fails count as unread.
/// </summary>
/// <remarks>
/// The encoding is a version (1 byte), <see cref="Time"/> (6), the number of periods, the periods,
/// a <see cref="HeadSketch"/>, and the length and Brotli form of the coverage. A period is its last
/// time (6), its number of logs, and the digest of their heads (16). The coverage is a version and
/// two <see cref="LogCoverage"/>s for each head: what was seen, and what was reported as deleted.
/// </remarks>
internal sealed class FoldedLogs
{
    private const byte Version = 1;

    /// <summary>Enough for 100,000 logs. It limits what a forged cursor can allocate.</summary>
    private const int CoverageBytesMax = 512 * 1024;

    /// <summary>
    /// The logs in the newest period. Each earlier one has twice as many, because nodes mostly
    /// differ in recent logs, and a period that differs is repeated as a whole.
    /// </summary>
    private const int PeriodLogsMin = 16;

    /// <summary>A period stops growing at this fraction of the logs.</summary>
    private const int LongPeriods = 8;

    private readonly Period[] _periods;
    private readonly HeadSketch _sketch;
    private readonly int _coverageLength;
    private readonly byte[] _compressed;

    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public FoldedLogs(ReadOnlySpan<byte> bytes)
    {
        var reader = new MessageReader(bytes);
        Require(reader.Byte() == Version);
        Time = (long)reader.UInt48();
        _periods = new Period[reader.Count(bytesEach: 23)];
        foreach (ref var period in _periods.AsSpan())
        {
            period = new((long)reader.UInt48(), ReadSize(ref reader), reader.UInt128());
        }

        _sketch = HeadSketch.Read(ref reader);
        _coverageLength = ReadSize(ref reader);
        _compressed = reader.Bytes(reader.Length).ToArray();
        Require(reader.IsWellFormed && _periods.Length > 0
            && _periods.Sum(period => (long)period.Logs) <= _coverageLength / 2);
    }

    /// <summary>The time of the newest entry that the issuing node's heads reflect.</summary>
    public long Time { get; }

    /// <summary>Returns null if there are too many logs.</summary>
    /// <param name="heads">All heads of the node up to some time, sorted; at least one.</param>
    /// <param name="time">See <see cref="Time"/>.</param>
    /// <param name="seen">The messages that the reader has passed.</param>
    /// <param name="reported">Deleted entries that the reader has been told about.</param>
    public static byte[]? TryEncode(
        ImmutableArray<LogHead> heads, long time, MessageFrontier seen, MessageFrontier reported)
    {
        var coverage = new MessageWriter(Version);
        foreach (var head in heads)
        {
            LogCoverage.Write(seen, head, coverage);
            LogCoverage.Write(reported, head, coverage);
        }

        var compressed = new byte[BrotliEncoder.GetMaxCompressedLength(coverage.Length)];
        if (coverage.Length > CoverageBytesMax || !BrotliEncoder.TryCompress(
            coverage.Message.Span, compressed, out var length, quality: 5, window: 16))
        {
            return null;
        }

        var periods = Divide(heads.AsSpan());
        var writer = new MessageWriter(Version).UInt48((ulong)time).Varint((ulong)periods.Count);
        foreach (var (end, logs, digest) in periods)
        {
            writer.UInt48((ulong)end).Varint((ulong)logs).UInt128(digest);
        }

        HeadSketch.Of(heads).Write(writer);
        writer.Varint((ulong)coverage.Length).Bytes(compressed.AsSpan(0, length));
        return writer.Message.ToArray();
    }

    /// <summary>Returns what can be proven with any of some sorted lists of heads.</summary>
    /// <exception cref="FormatException">The coverage is malformed.</exception>
    public Unfolded Unfold(params ImmutableArray<LogHead>[] candidates)
    {
        var coverage = new byte[_coverageLength];
        Require(BrotliDecoder.TryDecompress(_compressed, coverage, out var length));
        var reader = new MessageReader(coverage.AsSpan(0, length));
        Require(reader.Byte() == Version);
        var repaired = Array.ConvertAll(candidates, Repair);
        List<MessageRange> seen = [], reported = [];
        var unproven = 0;
        var start = -1L;
        foreach (var period in _periods)
        {
            var heads = repaired
                .Select(all => Array.FindAll(all, h => h.Time > start && h.Time <= period.End))
                .FirstOrDefault(some => some.Length > 0 && Period.Of(some) == period);
            unproven += heads is null ? period.Logs : 0;
            for (var i = 0; i < period.Logs; i++)
            {
                LogCoverage.Read(ref reader, heads?[i], seen);
                LogCoverage.Read(ref reader, heads?[i], reported);
            }

            start = Math.Max(start, period.End);
        }

        Require(reader.IsWellFormed);

        // A head that only the issuer had can be on another branch than this node's log.
        var foreign = repaired.Zip(candidates, (issuers, own) => issuers.Except(own))
            .SelectMany(heads => heads).Where(head => head.Time > 0).DistinctBy(head => head.Log);
        return new(MessageFrontier.Of(seen), MessageFrontier.Of(reported), unproven)
        {
            Anchors = foreign.ToImmutableDictionary(
                head => head.Log, head => new LogAnchor(head.Seq, head.Time, Check: null)),
        };
    }

    private static List<Period> Divide(ReadOnlySpan<LogHead> heads)
    {
        var periods = new List<Period>();
        var logsMax = Math.Max(PeriodLogsMin, heads.Length / LongPeriods);
        for (var logs = PeriodLogsMin; !heads.IsEmpty; logs = Math.Min(2 * logs, logsMax))
        {
            var first = Math.Max(0, heads.Length - logs);
            while (first > 0 && heads[first - 1].Time == heads[first].Time)
            {
                first--;
            }

            periods.Insert(0, Period.Of(heads[first..]));
            heads = heads[..first];
        }

        return periods;
    }

    private static int ReadSize(ref MessageReader reader)
    {
        var size = reader.Varint();
        Require(size <= CoverageBytesMax);
        return (int)size;
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("The old logs of a cursor are malformed.");
        }
    }

    /// <summary>Turns this node's heads into the issuer's, as far as the sketch allows.</summary>
    private LogHead[] Repair(ImmutableArray<LogHead> all)
    {
        var heads = all.TakeWhile(head => head.Time <= _periods[^1].End).ToArray();
        var differences = _sketch.FindDifferences(heads);
        return differences.Count == 0
            ? heads
            : [.. heads.Except(differences).Concat(differences.Except(heads)).Order()];
    }

    /// <summary>The sets of the proven logs, and the number of the other logs.</summary>
    internal sealed record Unfolded(MessageFrontier Seen, MessageFrontier Reported, int Unproven)
    {
        /// <summary>The issuer's heads, where this node has others.</summary>
        public ImmutableDictionary<LogKey, LogAnchor> Anchors { get; init; } = [];
    }

    /// <summary>The logs whose heads lie after the previous period, up to a time.</summary>
    private readonly record struct Period(long End, int Logs, UInt128 Digest)
    {
        public static Period Of(ReadOnlySpan<LogHead> heads)
        {
            var bytes = new byte[16 * heads.Length];
            for (var i = 0; i < heads.Length; i++)
            {
                BinaryPrimitives.WriteUInt128BigEndian(bytes.AsSpan(16 * i), heads[i].Digest);
            }

            return new(heads[^1].Time, heads.Length, Hash.Of("gossip/log-heads/1", bytes).Prefix);
        }
    }
}
