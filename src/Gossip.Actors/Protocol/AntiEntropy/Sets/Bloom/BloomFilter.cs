using System.Numerics;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Bloom;

/// <summary>
/// Says of an element that it is not in a set, or that it probably is (Bloom, 1970). Each element
/// sets a few bits, chosen by a keyed hash: without the key nobody can choose elements that look as
/// if they were in it.
/// </summary>
internal sealed class BloomFilter(byte[] bits, int hashes, SipHash salt)
{
    /// <summary>More make no filter better than a rate of 1 in 10,000,000.</summary>
    public const int HashesMax = 24;

    private readonly ulong _length = 8 * (ulong)bits.Length;

    public ReadOnlySpan<byte> Bits => bits;

    public int Hashes => hashes;

    /// <summary>
    /// In a filter as large as its elements need, half of the bits are set: up to 55 %, as the
    /// number of hashes is a whole one. A filter far beyond it claims what nobody added.
    /// </summary>
    public bool IsOverfull
    {
        get
        {
            var set = 0;
            foreach (var part in bits)
            {
                set += BitOperations.PopCount(part);
            }

            return set > (0.6 * _length) + (3 * Math.Sqrt(_length));
        }
    }

    /// <summary>How many bits an element takes at a rate of false positives.</summary>
    public static double BitsPerElement(double rate) =>
        Math.Log(1 / rate) / (Math.Log(2) * Math.Log(2));

    public static BloomFilter Of(ReadOnlySpan<UInt128> elements, double rate, SipHash salt)
    {
        var bytes = (int)Math.Ceiling(elements.Length * BitsPerElement(rate) / 8);
        var hashes = Math.Max(1, (int)Math.Round(Math.Log2(1 / rate)));
        var filter = new BloomFilter(new byte[bytes], hashes, salt);
        foreach (var element in elements)
        {
            filter.Add(element);
        }

        return filter;
    }

    public bool Contains(UInt128 element)
    {
        if (bits.Length == 0)
        {
            return false;
        }

        var (x, y) = Start(element);
        for (var i = 0; i < hashes; i++)
        {
            var bit = Math.BigMul(x, _length, out _);
            if ((bits[bit >> 3] & (1 << (int)(bit & 7))) == 0)
            {
                return false;
            }

            (x, y) = Next(x, y, i);
        }

        return true;
    }

    private void Add(UInt128 element)
    {
        var (x, y) = Start(element);
        for (var i = 0; i < hashes; i++)
        {
            var bit = Math.BigMul(x, _length, out _);
            bits[bit >> 3] |= (byte)(1 << (int)(bit & 7));
            (x, y) = Next(x, y, i);
        }
    }

    /// <summary>
    /// Enhanced double hashing (Dillinger and Manolios, 2004). The high bits choose the place, so
    /// that the two halves of one hash are two hashes.
    /// </summary>
    private (ulong X, ulong Y) Start(UInt128 element)
    {
        var hash = salt.Of(element);
        return (hash, BitOperations.RotateLeft(hash, 32));
    }

    private static (ulong X, ulong Y) Next(ulong x, ulong y, int i) => (x + y, y + (ulong)i + 1);
}
