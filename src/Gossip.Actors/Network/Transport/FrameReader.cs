using System.Buffers.Binary;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Splits a byte stream into frames. Each follows its length: four bytes, big-endian. The stream is
/// read into the frame itself, so that nothing is copied.
/// </summary>
internal sealed class FrameReader(int frameBytesMax)
{
    public const int PrefixBytes = 4;

    /// <summary>Bytes that a new peer gets for a frame on its word: a TLS record.</summary>
    private const int ClaimedBytesMax = 16 * 1024;

    /// <summary>Memory a peer gets for each byte that it has sent of a larger frame.</summary>
    private const int GrowthMax = 8;

    private readonly byte[] _prefix = new byte[PrefixBytes];

    /// <summary>Null while the prefix is read.</summary>
    private byte[]? _frame;
    private int _filled;

    /// <summary>Allocated at once for a frame: as much as this peer has sent in one.</summary>
    private int _trusted = ClaimedBytesMax;

    /// <summary>Where the next bytes of the stream belong; never empty.</summary>
    public Memory<byte> Buffer => (_frame ?? _prefix).AsMemory(_filled);

    public bool IsBetweenFrames => _frame is null && _filled == 0;

    /// <summary>
    /// Takes so many bytes that were read into the <see cref="Buffer"/>. Returns the frame that
    /// they complete, else null.
    /// </summary>
    /// <exception cref="TransportException">The frame is too long.</exception>
    public byte[]? Advance(int bytes)
    {
        _filled += bytes;
        if (!Buffer.IsEmpty)
        {
            return null;
        }

        var (length, read) = (ReadLength(), _frame ?? []);
        if (read.Length == length)
        {
            (_frame, _filled, _trusted) = (null, 0, Math.Max(_trusted, length));
            return read;
        }

        _frame = GC.AllocateUninitializedArray<byte>(
            Math.Min(length, Math.Max(_trusted, GrowthMax * read.Length)));
        read.CopyTo(_frame.AsSpan());
        _filled = read.Length;
        return null;
    }

    private int ReadLength() =>
        BinaryPrimitives.ReadUInt32BigEndian(_prefix) is var length && length <= frameBytesMax
            ? (int)length
            : throw new TransportException(
                $"The peer started a frame of {length} bytes, but the limit is {frameBytesMax}.")
            {
                IsFrameTooLarge = true,
            };
}
