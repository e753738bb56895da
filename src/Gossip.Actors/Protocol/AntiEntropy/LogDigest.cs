using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Holdings of one log at the sender. <see cref="Digest"/> covers the id at the contiguous head
/// (whose prev chain covers everything before), the ids above gaps, and the closure.
/// Source: interval version vectors (BitTorrent-style have-ranges over Scuttlebutt's heads).
/// </summary>
public sealed record LogDigest(
    LogId Log,
    Holdings Holdings,
    UInt128 HeadIdPrefix,
    long? ClosedAt,
    UInt128 Digest)
{
    /// <summary>Largest size in a message without ranges above gaps, in bytes.</summary>
    internal const int SizeMin = 192;

    /// <summary>A slot number leaves this many bits of a long unused.</summary>
    private const int UndeliveredBits = 10;
    private const long UndeliveredMask = (1 << UndeliveredBits) - 1;

    // A topic has as many of these as logs, and a peer chooses how many a frame has, so they are
    // kept small. One field has the closure (0 while open) and the undelivered slots, and one has
    // the key of a peer's digest or the element of an own one.
    private readonly long _closureAndUndelivered = (ClosedAt ?? 0) << UndeliveredBits;
    private object? _keyOrElement;

    private LogDigest(LogDigest other)
    {
        // Without the element: the copy may be of another log, or another digest.
        (Log, Holdings, HeadIdPrefix) = (other.Log, other.Holdings, other.HeadIdPrefix);
        (ClosedAt, Digest, Key) = (other.ClosedAt, other.Digest, other.Key);
        Undelivered = other.Undelivered;
    }

    /// <summary>
    /// Null: <see cref="HeadIdPrefix"/> and <see cref="Digest"/> are whole. Else a peer has shown
    /// their tags under this key.
    /// </summary>
    internal RoundKey? Key
    {
        get => _keyOrElement as RoundKey;
        init => _keyOrElement = value;
    }

    public long? ClosedAt
    {
        get => _closureAndUndelivered >>> UndeliveredBits is > 0 and var slot ? slot : null;
        init => _closureAndUndelivered =
            ((value ?? 0) << UndeliveredBits) | (_closureAndUndelivered & UndeliveredMask);
    }

    /// <summary>
    /// First slot that the closure excludes; beyond every slot while the log is open.
    /// </summary>
    public long End => ClosedAt ?? long.MaxValue;

    /// <summary>Largest size in a message, in bytes.</summary>
    internal int SizeMax => SizeMin + 20 * Holdings.Islands.Count;

    /// <summary>
    /// Stands for this log and what is held of it, where sets of digests are reconciled. It is
    /// hashed once.
    /// </summary>
    internal UInt128 Element => _keyOrElement switch
    {
        null => (UInt128)(_keyOrElement = HashElement()),
        UInt128 element => element,
        _ => HashElement(),
    };

    /// <summary>
    /// The number of slots up to the head that wait for delivery. No hash covers it, and rounds
    /// with a key do not transfer it. From 1,023 on, all slots count as waiting, which can only
    /// delay an acknowledgement.
    /// </summary>
    internal long Undelivered
    {
        get => (_closureAndUndelivered & UndeliveredMask) is < UndeliveredMask and var slots
            ? slots
            : Holdings.Head;
        init => _closureAndUndelivered =
            (_closureAndUndelivered & ~UndeliveredMask) | Math.Min(value, UndeliveredMask);
    }

    /// <summary>The slot up to which nothing waits for delivery.</summary>
    internal long Delivered => Holdings.Head - Undelivered;

    /// <summary>Whether the log is open, and all its entries are deleted.</summary>
    internal bool IsDeleted => ClosedAt is null && Holdings is { Head: > 0, Slots: 0 };

    /// <summary>Whether the digest says nothing that the id at the head does not.</summary>
    private bool IsPlain => ClosedAt is null && Holdings.Islands.IsEmpty;

    /// <summary>Whether the id at the head has this prefix.</summary>
    internal bool HasHeadId(UInt128 idPrefix) =>
        (Key?.TagOf(idPrefix) ?? idPrefix) == HeadIdPrefix;

    /// <summary>Whether a peer's digest says that it holds the same entries as this node.</summary>
    internal bool IsSameAs(LogDigest mine) =>
        Key is null ? Digest == mine.Digest
        : IsPlain ? mine.IsPlain && HasHeadId(mine.HeadIdPrefix)
        : !mine.IsPlain && Digest == Key.TagOf(mine.Digest);

    public bool Equals(LogDigest? other) => other is not null
        && Log == other.Log
        && Holdings == other.Holdings
        && HeadIdPrefix == other.HeadIdPrefix
        && ClosedAt == other.ClosedAt
        && Undelivered == other.Undelivered
        && Digest == other.Digest;

    public override int GetHashCode() => HashCode.Combine(Log, Digest);

    internal static UInt128 DigestOf(
        EntryId headId,
        IEnumerable<KeyValuePair<long, EntryId>> islandIds,
        long? closedAt)
    {
        const int IslandBytes = sizeof(long) + Hash.Bytes;
        var islands = islandIds.ToArray();
        Span<byte> bytes = new byte[Hash.Bytes + islands.Length * IslandBytes + sizeof(long)];
        headId.Hash.Write(bytes);
        var rest = bytes[Hash.Bytes..];
        foreach (var (seq, id) in islands)
        {
            BinaryPrimitives.WriteInt64BigEndian(rest, seq);
            id.Hash.Write(rest[sizeof(long)..]);
            rest = rest[IslandBytes..];
        }

        BinaryPrimitives.WriteInt64BigEndian(rest, closedAt ?? 0);
        return Hash.Of("gossip/row/1", bytes).Prefix;
    }

    /// <summary>
    /// Hashes a topic's digests, ordered by log: equal roots, equal entries above the floors. For
    /// people, and for peers that do not read rounds with a key.
    /// </summary>
    internal static Hash Root(IEnumerable<LogDigest> rows)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> bytes = stackalloc byte[LogId.Bytes + 16];
        sha.AppendData("gossip/root/1"u8);
        foreach (var digest in rows)
        {
            digest.Log.Write(bytes);
            BinaryPrimitives.WriteUInt128BigEndian(bytes[LogId.Bytes..], digest.Digest);
            sha.AppendData(bytes);
        }

        return Hash.Finish(sha);
    }

    private UInt128 HashElement()
    {
        Span<byte> bytes = stackalloc byte[LogId.Bytes + 16];
        Log.Write(bytes);
        BinaryPrimitives.WriteUInt128BigEndian(bytes[LogId.Bytes..], Digest);
        return Hash.Of("gossip/element/1", bytes).Prefix;
    }
}
