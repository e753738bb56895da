using System.Buffers.Binary;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// The key of one round. Under it both sides name ids and logs in a few bytes: who signs an entry
/// does not know the key, and so cannot choose one that is taken for another.
/// </summary>
internal sealed class RoundKey(UInt128 value)
{
    private const int StateBits = 24;

    private readonly SipHash _hash = new(value);

    public UInt128 Value => value;

    /// <summary>
    /// Stands for an id prefix or a digest: one of 2^32 others has the same tag, in this round.
    /// </summary>
    public uint TagOf(UInt128 whole) => (uint)_hash.Of(whole);

    /// <summary>
    /// Stands for a log and what is held of it, as <see cref="LogDigest.Element"/> does, in 8
    /// bytes: 5 of the log, so that its other digests are recognised, and 3 of the digest.
    /// </summary>
    public ulong ElementOf(LogDigest digest) =>
        (HashOf(digest.Log) << StateBits) | (TagOf(digest.Digest) & ((1u << StateBits) - 1));

    /// <summary>The part of an element that stands for the log.</summary>
    public static ulong LogOf(ulong element) => element >> StateBits;

    /// <summary>Stands for a set of logs.</summary>
    public ulong HashOf(IEnumerable<LogId> logs) =>
        logs.Aggregate(0UL, (sum, log) => sum + HashOf(log));

    private ulong HashOf(LogId log)
    {
        const int Words = (LogId.Bytes + 7) / 8;
        Span<byte> bytes = stackalloc byte[8 * Words];
        bytes.Clear();
        log.Write(bytes);
        Span<ulong> words = stackalloc ulong[Words];
        for (var i = 0; i < Words; i++)
        {
            words[i] = BinaryPrimitives.ReadUInt64LittleEndian(bytes[(8 * i)..]);
        }

        return _hash.OfWords(words);
    }
}
