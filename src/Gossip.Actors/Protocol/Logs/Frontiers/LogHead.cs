using System.Buffers.Binary;

namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// The last entry of a log. Retention keeps its header, so all nodes that have caught up know the
/// same head of an old log, and sort the heads alike.
/// </summary>
internal sealed record LogHead : IComparable<LogHead>
{
    /// <summary>A cursor has 48 bits for a time, which last beyond the year 10000.</summary>
    public const long TimeMax = (1L << 48) - 1;

    public LogHead(LogKey log, long seq, long time)
    {
        Log = log;
        Seq = seq;
        Time = Math.Clamp(time, 0, TimeMax);
        Span<byte> bytes = stackalloc byte[LogKey.Bytes + 16];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, log.High);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[8..], log.Low);
        BinaryPrimitives.WriteInt64BigEndian(bytes[12..], Seq);
        BinaryPrimitives.WriteInt64BigEndian(bytes[20..], Time);
        Digest = Hash.Of("gossip/log-head/1", bytes).Prefix;
    }

    public LogKey Log { get; }

    public long Seq { get; }

    /// <summary>The author's time in Unix milliseconds; 0 if the header is not here.</summary>
    public long Time { get; }

    public UInt128 Digest { get; }

    public int CompareTo(LogHead? other) => other is null ? 1
        : Time != other.Time ? Time.CompareTo(other.Time)
        : Log.CompareTo(other.Log);
}
