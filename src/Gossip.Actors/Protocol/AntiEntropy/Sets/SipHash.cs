using System.Numerics;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>
/// SipHash-2-4 (Aumasson and Bernstein, 2012): without the key nobody can choose elements by their
/// hashes. Messages are whole words of 8 bytes.
/// </summary>
/// <param name="key">16 random bytes.</param>
/// <param name="mask">The bits of an element's hash that are used; the others are 0.</param>
internal readonly struct SipHash(UInt128 key, ulong mask = ulong.MaxValue)
{
    public ulong Of(UInt128 element) => OfWords((ulong)element, (ulong)(element >> 64)) & mask;

    public ulong OfWords(params ReadOnlySpan<ulong> words)
    {
        var (k0, k1) = ((ulong)key, (ulong)(key >> 64));
        var v0 = k0 ^ 0x736f6d6570736575;
        var v1 = k1 ^ 0x646f72616e646f6d;
        var v2 = k0 ^ 0x6c7967656e657261;
        var v3 = k1 ^ 0x7465646279746573;
        foreach (var word in words)
        {
            v3 ^= word;
            Round(ref v0, ref v1, ref v2, ref v3);
            Round(ref v0, ref v1, ref v2, ref v3);
            v0 ^= word;
        }

        // The last block holds the length in bytes, in its highest byte.
        var last = (ulong)words.Length << 59;
        v3 ^= last;
        Round(ref v0, ref v1, ref v2, ref v3);
        Round(ref v0, ref v1, ref v2, ref v3);
        v0 ^= last;

        v2 ^= 0xff;
        Round(ref v0, ref v1, ref v2, ref v3);
        Round(ref v0, ref v1, ref v2, ref v3);
        Round(ref v0, ref v1, ref v2, ref v3);
        Round(ref v0, ref v1, ref v2, ref v3);
        return v0 ^ v1 ^ v2 ^ v3;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Round(ref ulong v0, ref ulong v1, ref ulong v2, ref ulong v3)
    {
        v0 += v1;
        v2 += v3;
        v1 = BitOperations.RotateLeft(v1, 13) ^ v0;
        v3 = BitOperations.RotateLeft(v3, 16) ^ v2;
        v0 = BitOperations.RotateLeft(v0, 32);
        v2 += v1;
        v0 += v3;
        v1 = BitOperations.RotateLeft(v1, 17) ^ v2;
        v3 = BitOperations.RotateLeft(v3, 21) ^ v0;
        v2 = BitOperations.RotateLeft(v2, 32);
    }
}
