namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Writes and reads the log digests of one topic in a round with a key. A log that both sides can
/// number needs no name: if they hold the same logs, that is each; else those that a method has
/// found to differ.
/// </summary>
internal sealed class KeyedRows(RoundKey key, DigestTable held)
{
    // The bits of the first byte.
    private const int OfAllLogs = 1;
    private const int IsUnread = 2;

    /// <summary>Which numbers were unknown here: those of all logs (true), or others.</summary>
    private readonly HashSet<bool> _unread = [];

    private LogId[]? _all;
    private ulong? _hash;
    private IReadOnlyList<LogId?> _found = [];
    private Dictionary<LogId, int> _numbers = [];

    /// <summary>Bytes written and read so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Whether all logs are numbered, in their order, as if the peer held the same ones.
    /// </summary>
    public bool NumbersAll { get; private set; } = !held.IsEmpty;

    /// <summary>Whether the peer is known to hold the same logs.</summary>
    public bool HasSameLogs { get; private set; }

    /// <summary>Whether the peer is to be told that its numbers mean nothing here.</summary>
    public bool HasUnread { get; private set; }

    /// <summary>Numbers these logs alone, which a method has found.</summary>
    public void Number(IReadOnlyList<LogId?> found)
    {
        (_found, _numbers, NumbersAll) = (found, [], false);
        for (var i = 0; i < found.Count; i++)
        {
            if (found[i] is { } log)
            {
                _numbers[log] = i;
            }
        }
    }

    /// <summary>Names all logs from now on; false if that is so already.</summary>
    public bool StopNumbering()
    {
        var isNews = NumbersAll || _found.Count > 0;
        Number([]);
        return isNews;
    }

    /// <summary>Puts digests in the order in which they take the fewest bytes.</summary>
    public IEnumerable<LogDigest> InOrder(IEnumerable<LogDigest> digests) => NumbersAll
        ? digests
        : digests.OrderBy(digest => _numbers.GetValueOrDefault(digest.Log, int.MaxValue));

    private LogId[] All => _all ??= [.. held.Keys];

    private ulong HashOfAll => _hash ??= key.HashOf(held.Keys);

    /// <param name="digests">In their order.</param>
    /// <param name="isKnown">
    /// Whether the peer knows which log the number means; null: all logs are named.
    /// </param>
    public ReadOnlyMemory<byte> Write(IEnumerable<LogDigest> digests, Predicate<LogId>? isKnown)
    {
        var isOfAll = NumbersAll && isKnown is not null;
        var writer = new MessageWriter(
            (byte)((isOfAll ? OfAllLogs : 0) | (HasUnread ? IsUnread : 0)));
        HasUnread = false;
        if (isOfAll)
        {
            writer.UInt64(HashOfAll);
        }

        KeyedRowFormat.Write(
            writer,
            digests.Select(digest =>
                (isKnown?.Invoke(digest.Log) == true ? NumberOf(digest.Log) : null, digest)),
            key);
        Bytes += writer.Length;
        return writer.Message;
    }

    /// <summary>
    /// Reads the peer's digests. Null if that is impossible: the peer is told so once, and names
    /// the logs.
    /// </summary>
    public List<LogDigest>? Read(ReadOnlyMemory<byte> rows, ref int rowsLeft)
    {
        Bytes += rows.Length;
        var reader = new MessageReader(rows.Span);
        var isOfAll = (reader.Byte() & OfAllLogs) != 0;
        var areSame = isOfAll && reader.UInt64() == HashOfAll;
        var logs = isOfAll ? All : _found;
        var read = isOfAll && !areSame
            ? null
            : KeyedRowFormat.Read(
                ref reader, i => i < logs.Count ? logs[i] : null, key, ref rowsLeft);
        HasSameLogs |= areSame;
        if (read is null && _unread.Add(isOfAll))
        {
            HasUnread = true;
            Number([]);
        }

        return read;
    }

    /// <summary>Finds out whether the peer holds the same logs, now that it has named its own.
    /// </summary>
    public void Compare(IReadOnlyCollection<LogId> theirs)
    {
        HasSameLogs |= theirs.Count == held.Count && theirs.All(held.ContainsKey);
        if (!HasSameLogs && NumbersAll)
        {
            Number([]);
        }
    }

    /// <summary>Whether the peer says that it cannot read what it was shown.</summary>
    public static bool AreUnread(ReadOnlyMemory<byte> rows) =>
        !rows.IsEmpty && (rows.Span[0] & IsUnread) != 0;

    private int? NumberOf(LogId log) =>
        NumbersAll ? Array.BinarySearch(All, log)
        : _numbers.TryGetValue(log, out var number) ? number
        : null;
}
