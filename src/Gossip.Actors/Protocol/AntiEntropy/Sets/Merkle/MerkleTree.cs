using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Merkle;

/// <summary>
/// A Merkle tree over a set, or the part of one below a node. Its shape depends on the elements
/// alone, not on their order, so equal sets have equal roots: a node splits its elements by their
/// next 4 bits, unless there are few.
/// </summary>
internal sealed class MerkleTree
{
    public const int Fanout = 16;

    /// <summary>65,536 buckets, by the first 16 bits: 15 elements each in a million.</summary>
    public const int BucketLevel = 4;

    /// <summary>
    /// A bucket grows larger only in a set of tens of millions, or if somebody searched for
    /// elements that share their first bits. It splits further, so that it fits into a message.
    /// </summary>
    public const int BucketElementsMax = 1024;

    private const int LeafElementsMax = 16;
    private const byte LeafTag = 0;
    private const byte InnerTag = 1;

    private readonly ElementSet _set;
    private readonly int _start;
    private readonly int _count;
    private readonly int _bucketLevel;

    private MerkleTree(
        ElementSet set, int bucketLevel, int level, UInt128 prefix, int start, int count)
    {
        (_set, Level, Prefix, _start, _count) = (set, level, prefix, start, count);
        _bucketLevel = bucketLevel;
        if (IsLeaf(level, count, bucketLevel))
        {
            Hash = HashOfLeaf(Elements);
        }
        else
        {
            Children = Split();
            Hash = HashOfInner([.. Children.Select(child => child.Hash)]);
        }
    }

    /// <summary>Steps of 4 bits from the root.</summary>
    public int Level { get; }

    /// <summary>The first bits, which all its elements have; the others are 0.</summary>
    public UInt128 Prefix { get; }

    /// <summary>The first 16 bytes of a SHA-256; 0 without elements.</summary>
    public UInt128 Hash { get; }

    /// <summary>Null: this is a leaf.</summary>
    public MerkleTree[]? Children { get; }

    public ReadOnlySpan<UInt128> Elements => _set.Elements.Slice(_start, _count);

    public static MerkleTree Of(ElementSet set, int bucketLevel = BucketLevel) =>
        new(set, bucketLevel, 0, 0, 0, set.Count);

    /// <summary>The next 4 bits of an element, or of a prefix, below a node of a level.</summary>
    public static int ChildOf(UInt128 element, int level) =>
        (int)(element >> (124 - (4 * level))) & (Fanout - 1);

    /// <summary>Counts the leading elements that belong to one child of a node.</summary>
    public static int CountInChild(ReadOnlySpan<UInt128> elements, int child, int level)
    {
        var count = 0;
        while (count < elements.Length && ChildOf(elements[count], level) == child)
        {
            count++;
        }

        return count;
    }

    /// <summary>Whether a node of this level with so many elements has no children.</summary>
    public static bool IsLeaf(int level, int count, int bucketLevel = BucketLevel) =>
        count <= (level < bucketLevel ? LeafElementsMax : BucketElementsMax);

    /// <summary>The subtrees of the next level, as if this were no leaf.</summary>
    public MerkleTree[] Split()
    {
        var children = new MerkleTree[Fanout];
        var elements = Elements;
        var end = 0;
        for (var i = 0; i < Fanout; i++)
        {
            var start = end;
            end += CountInChild(elements[start..], i, Level);
            var prefix = Prefix | ((UInt128)i << (124 - (4 * Level)));
            children[i] = new(_set, _bucketLevel, Level + 1, prefix, _start + start, end - start);
        }

        return children;
    }

    /// <param name="elements">Ascending.</param>
    public static UInt128 HashOfLeaf(ReadOnlySpan<UInt128> elements)
    {
        if (elements.IsEmpty)
        {
            return 0;
        }

        Span<byte> bytes = stackalloc byte[1 + (16 * elements.Length)];
        bytes[0] = LeafTag;
        var rest = bytes[1..];
        foreach (var element in elements)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(rest, element);
            rest = rest[16..];
        }

        return HashOf(bytes);
    }

    /// <param name="children">The hashes of all 16, in their order.</param>
    public static UInt128 HashOfInner(ReadOnlySpan<UInt128> children)
    {
        Span<byte> bytes = stackalloc byte[1 + (16 * Fanout)];
        bytes[0] = InnerTag;
        for (var i = 0; i < Fanout; i++)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(bytes[(1 + (16 * i))..], children[i]);
        }

        return HashOf(bytes);
    }

    private static UInt128 HashOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
