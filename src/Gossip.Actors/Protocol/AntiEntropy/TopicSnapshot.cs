using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>Digests of one topic's logs, as they were durable at one moment.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Name">Its name, for people.</param>
/// <param name="Root">The hash of the digests.</param>
/// <param name="Digests">One for each log.</param>
/// <param name="IsShared">Whether the peer that this was taken for carries the topic too.</param>
internal sealed record TopicSnapshot(
    TopicId Topic,
    TopicName Name,
    Hash Root,
    ImmutableSortedDictionary<LogId, LogDigest> Digests,
    bool IsShared)
{
    internal TopicSnapshot(
        TopicId topic, TopicName name, Hash root, DigestTable table, bool isShared)
        : this(topic, name, root, DigestTable.Empty.Unpack(), isShared) => Table = table;

    /// <summary>The digest of each log. Each read may build a new dictionary.</summary>
    public ImmutableSortedDictionary<LogId, LogDigest> Digests
    {
        get => Table.Unpack();
        init => Table = new(value);
    }

    internal DigestTable Table { get; private init; } = DigestTable.Of(Digests);

    /// <summary>The sum of the digests' elements, for a round with a key.</summary>
    public UInt128 ElementSum { get; init; }

    /// <summary>Null if a round must look at all logs, or if there are only a few.</summary>
    internal ActiveLogSummary? Active { get; init; }

    /// <summary>The root of the erasures; 0 for none, or if the peer compares none.</summary>
    internal UInt128 Erasures { get; private init; }

    /// <summary>Adds the erasures to the root, so that nodes that differ in one are not equal.
    /// </summary>
    internal TopicSnapshot WithErasures(UInt128 erasures)
    {
        if (erasures == 0)
        {
            return this;
        }

        Span<byte> bytes = stackalloc byte[Hash.Bytes + 16];
        Root.Write(bytes);
        BinaryPrimitives.WriteUInt128BigEndian(bytes[Hash.Bytes..], erasures);
        return this with { Root = Hash.Of("gossip/erased-root/1", bytes), Erasures = erasures };
    }

    /// <summary>Whether all digests fit into so many bytes of messages.</summary>
    public bool Fits(long bytes) => Table.Count <= bytes / LogDigest.SizeMin
        && Table.Values.Sum(digest => (long)digest.SizeMax) <= bytes;
}

/// <summary>Identifies a round with a peer: its number, and which side began it.</summary>
internal readonly record struct RoundId(long Number, bool IsOurs);
