using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// The digests of a topic's logs, in their sort order. The digest of a packed log is created each
/// time that it is read, so compare digests by value. Immutable.
/// </summary>
internal sealed record DigestTable : IReadOnlyDictionary<LogId, LogDigest>
{
    public static readonly DigestTable Empty = new(PackedLogs.None);

    private readonly PackedLogs _packed;

    public DigestTable(PackedLogs packed) => (_packed, Count) = (packed, packed.Count);

    public DigestTable(ImmutableSortedDictionary<LogId, LogDigest> digests) =>
        (_packed, Others, Count) = (PackedLogs.None, digests, digests.Count);

    public int Count { get; private init; }

    public bool IsEmpty => Count == 0;

    public IEnumerable<LogId> Keys => _packed.Count == 0
        ? Others.Keys
        : _packed.Merge(Others.Keys, log => log, row => _packed[row].Log)
            .Where(log => !Removed.Contains(log));

    public IEnumerable<LogDigest> Values => _packed.Count == 0
        ? Others.Values
        : _packed.Merge(Others.Values, digest => digest.Log, _packed.DigestAt)
            .Where(digest => !Removed.Contains(digest.Log));

    /// <summary>The logs that were never packed, or have changed since.</summary>
    private ImmutableSortedDictionary<LogId, LogDigest> Others { get; init; } =
        ImmutableSortedDictionary<LogId, LogDigest>.Empty;

    /// <summary>The packed logs that no longer have a digest.</summary>
    private ImmutableSortedSet<LogId> Removed { get; init; } = [];

    public LogDigest this[LogId key] => TryGetValue(key, out var digest)
        ? digest
        : throw new KeyNotFoundException($"The log {key} has no digest.");

    public static DigestTable Of(ImmutableSortedDictionary<LogId, LogDigest> digests) =>
        digests.IsEmpty ? Empty : new(digests);

    public bool ContainsKey(LogId key) => Others.ContainsKey(key) || FindRow(key) >= 0;

    public bool TryGetValue(LogId key, [MaybeNullWhen(false)] out LogDigest value)
    {
        if (!Others.TryGetValue(key, out value) && FindRow(key) is >= 0 and var row)
        {
            value = _packed.DigestAt(row);
        }

        return value is not null;
    }

    /// <summary>Adds or replaces a digest. Returns this table if nothing changes.</summary>
    public DigestTable With(LogDigest digest)
    {
        var isKnown = TryGetValue(digest.Log, out var known);
        return digest == known ? this : this with
        {
            Others = Others.SetItem(digest.Log, digest),
            Removed = Removed.Remove(digest.Log),
            Count = isKnown ? Count : Count + 1,
        };
    }

    public DigestTable Without(LogId log) => !ContainsKey(log) ? this : this with
    {
        Others = Others.Remove(log),
        Removed = FindRow(log) >= 0 ? Removed.Add(log) : Removed,
        Count = Count - 1,
    };

    public ImmutableSortedDictionary<LogId, LogDigest> Unpack() =>
        _packed.Count == 0 ? Others : this.ToImmutableSortedDictionary();

    public IEnumerator<KeyValuePair<LogId, LogDigest>> GetEnumerator() =>
        Values.Select(digest => KeyValuePair.Create(digest.Log, digest)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int FindRow(LogId log) => Removed.Contains(log) ? -1 : _packed.FindRow(log);
}
