namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// The sum of some elements. The cells of two sets, subtracted, are the cells of their difference:
/// elements of both cancel out.
/// </summary>
internal struct CodedCell
{
    /// <summary>
    /// Of the hashes, 48 bits are summed up: one of 2^48 sums of several elements passes for one.
    /// </summary>
    private const ulong ChecksumMask = (1UL << 48) - 1;

    /// <summary>All elements, by exclusive or.</summary>
    public UInt128 Sum;

    /// <summary>Their hashes, by exclusive or.</summary>
    public ulong Checksum;

    /// <summary>Elements added, less those subtracted.</summary>
    public long Count;

    public readonly bool IsEmpty => Count == 0 && Checksum == 0 && Sum == 0;

    /// <summary>Whether it could be a single element.</summary>
    public readonly bool IsSingle => Count is 1 or -1;

    public readonly bool IsOf(ulong hash) => Checksum == (hash & ChecksumMask);

    /// <param name="element">Is added, or subtracted.</param>
    /// <param name="hash">Its keyed hash.</param>
    /// <param name="sign">1, or -1 to subtract it.</param>
    public void Add(UInt128 element, ulong hash, long sign)
    {
        Sum ^= element;
        Checksum ^= hash & ChecksumMask;
        Count += sign;
    }

    public void Subtract(in CodedCell other)
    {
        Sum ^= other.Sum;
        Checksum ^= other.Checksum;
        Count -= other.Count;
    }
}
