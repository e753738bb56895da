using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>Digest of one topic in a round; its log digests may come in several parts.</summary>
internal sealed record TopicDigest(
    TopicId Topic,
    Hash Root,
    bool HasRows,
    bool IsLast,
    ImmutableArray<LogDigest> Rows)
{
    /// <summary>
    /// Whether only digests that differ are shown: both sides have found out which.
    /// </summary>
    public bool IsDifferingOnly { get; init; }

    /// <summary>The logs that are compared: none outside is shown.</summary>
    public LogRange Range { get; init; } = LogRange.All;

    /// <summary>
    /// The log digests as <see cref="KeyedRowFormat"/> has them, in a round with a key. Of a
    /// message that was received, the only place where they are.
    /// </summary>
    internal ReadOnlyMemory<byte> KeyedRows { get; init; }

    /// <summary>The root of the sender's erasures, sent with log digests; 0 for none.</summary>
    internal UInt128 Erasures { get; init; }

    /// <summary>
    /// The sender's <see cref="ActiveLogSummary.QuietRoot"/>; 0 for none. Without log digests it
    /// offers to compare only the active logs, and with them it accepts that offer.
    /// </summary>
    internal UInt128 QuietRoot { get; init; }

    /// <summary>A message of the method that finds them; null for none.</summary>
    public ReconciliationPart? Reconciliation { get; init; }

    /// <summary>Largest size in a message, in bytes.</summary>
    public int SizeMax =>
        80 + Rows.Sum(digest => digest.SizeMax) + (Reconciliation?.SizeMax ?? 0)
        + (Range == LogRange.All ? 0 : 256) + (Erasures == 0 ? 0 : 18)
        + (QuietRoot == 0 ? 0 : 18);

    public static TopicDigest OfRoot(TopicId topic, Hash root) => new(topic, root, false, true, []);
}

/// <summary>Logs in their order: after one, up to another. Null: from the first, to the last.
/// </summary>
internal sealed record LogRange(LogId? After, LogId? Through)
{
    public static readonly LogRange All = new(null, null);

    public LogRange Intersect(LogRange other) => new(
        After is null || After.CompareTo(other.After) < 0 ? other.After : After,
        Through is null || (other.Through is not null && Through.CompareTo(other.Through) > 0)
            ? other.Through
            : Through);

    public bool Contains(LogId log) =>
        (After is null || log.CompareTo(After) > 0)
        && (Through is null || log.CompareTo(Through) <= 0);
}

/// <summary>A message of a method that finds which digests of a topic differ.</summary>
/// <param name="Method">The method's name.</param>
/// <param name="Key">Drawn by the side that began, for this topic and round.</param>
/// <param name="Message">In the method's own format.</param>
internal sealed record ReconciliationPart(
    string Method, UInt128 Key, ReadOnlyMemory<byte> Message)
{
    /// <summary>Largest size in a message, in bytes.</summary>
    public int SizeMax => 64 + Message.Length;
}
