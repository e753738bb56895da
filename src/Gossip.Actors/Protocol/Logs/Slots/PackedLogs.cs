namespace Gossip.Actors.Protocol.Logs.Slots;

/// <summary>
/// The logs of a topic that had nothing pending when it was loaded, as rows of a sorted array. Most
/// of them never change again. <see cref="LogTable"/> and <see cref="DigestTable"/> share these
/// rows, and keep objects only for the other logs. Immutable.
/// </summary>
internal sealed class PackedLogs
{
    public static readonly PackedLogs None = new([]);

    private readonly PackedLog[] _rows;
    private readonly UInt128[] _digests;

    /// <param name="rows">Sorted by log.</param>
    public PackedLogs(PackedLog[] rows)
    {
        _rows = rows;
        _digests = Array.ConvertAll(rows, row => LogDigest.DigestOf(row.HeadId, [], null));
    }

    public int Count => _rows.Length;

    public PackedLog this[int row] => _rows[row];

    /// <summary>Returns the row of a log, or a negative number if it has none.</summary>
    public int FindRow(LogId log) => _rows.AsSpan().BinarySearch(new RowKey(log));

    public LogDigest DigestAt(int row)
    {
        var (log, holdings, headId, _) = _rows[row];
        return new(log, holdings, headId.Hash.Prefix, ClosedAt: null, _digests[row]);
    }

    /// <summary>Lists the rows together with other logs, in the order of the logs.</summary>
    /// <param name="others">Sorted by log. Each replaces the row of its log, if any.</param>
    /// <param name="logOf">Returns the log of an item.</param>
    /// <param name="unpack">Returns the item for a row.</param>
    public IEnumerable<T> Merge<T>(IEnumerable<T> others, Func<T, LogId> logOf, Func<int, T> unpack)
    {
        var next = 0;
        foreach (var other in others)
        {
            var found = FindRow(logOf(other));
            var end = found < 0 ? ~found : found;
            for (; next < end; next++)
            {
                yield return unpack(next);
            }

            next = found < 0 ? end : end + 1;
            yield return other;
        }

        for (; next < Count; next++)
        {
            yield return unpack(next);
        }
    }

    private readonly struct RowKey(LogId log) : IComparable<PackedLog>
    {
        public int CompareTo(PackedLog other) => log.CompareTo(other.Log);
    }
}

/// <summary>
/// The whole state of a log that is delivered up to its head, and has neither gaps nor a closure.
/// </summary>
internal readonly record struct PackedLog(
    LogId Log, Holdings Holdings, EntryId HeadId, long ImpliedAt);
