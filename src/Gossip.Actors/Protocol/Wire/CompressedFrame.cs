using System.Buffers;
using System.IO.Compression;
using Google.Protobuf;
using Field = Gossip.Actors.Protocol.Wire.Proto.Frame.MessageOneofCase;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Compresses frames. The compressed bytes are the one field of another frame, with their original
/// size. That size is checked before anything is allocated for it, and again during decompression:
/// at most the limit, and at most a hundred times the compressed bytes.
/// </summary>
/// <remarks>
/// Brotli, at quality 1: it was measured to be the quickest at what does not shrink, and it alone
/// tells where its input ended.
/// </remarks>
internal static class CompressedFrame
{
    /// <summary>Smallest frame to compress: less fits one packet as it is.</summary>
    public const int BytesMin = 1024;

    /// <summary>Highest ratio: text shrinks ten times, equal payloads thirty times.</summary>
    public const int RatioMax = 100;

    /// <summary>Window of the receiver, as a power of two: 256 KiB.</summary>
    private const int Window = 18;

    private const int Quality = 1;

    /// <summary>Most bytes around the compressed ones: tags, lengths, original size.</summary>
    private const int OverheadBytes = 16;

    /// <summary>Bytes of a large frame that are tried first: enough for a dozen headers.</summary>
    private const int SampleBytes = 8 * 1024;

    /// <summary>Compresses a frame; returns it as it is where that gains nothing.</summary>
    /// <param name="frame">An encoded message; it is not changed.</param>
    /// <param name="masksHashes">Whether the peer can remove a <see cref="HashMask"/>.</param>
    public static byte[] Of(byte[] frame, bool masksHashes = false)
    {
        if (frame.Length < BytesMin || (frame.Length > 8 * SampleBytes && !SampleShrinks(frame)))
        {
            return frame;
        }

        var input = masksHashes ? HashMask.Masked(frame) : frame;
        var buffer = ArrayPool<byte>.Shared.Rent(frame.Length);
        try
        {
            var room = buffer.AsSpan(0, frame.Length - OverheadBytes);
            return BrotliEncoder.TryCompress(input, room, out var bytes, Quality, Window)
                && frame.Length <= (long)bytes * RatioMax
                ? new Proto.Frame
                {
                    Compressed = new()
                    {
                        Bytes = (uint)frame.Length,
                        Brotli = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, bytes)),
                        HashesMasked = masksHashes,
                    },
                }.ToByteArray()
                : frame;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public static bool IsOne(ReadOnlyMemory<byte> frame) => !frame.IsEmpty
        && frame.Span[0] == WireFormat.MakeTag(
            (int)Field.Compressed, WireFormat.WireType.LengthDelimited);

    /// <summary>
    /// Returns the size that a frame claims to have when decompressed; its own size when the claim
    /// is malformed.
    /// </summary>
    public static int SizeOf(ReadOnlyMemory<byte> frame)
    {
        if (!IsOne(frame))
        {
            return frame.Length;
        }

        try
        {
            return (int)Math.Clamp(
                Read(frame).Bytes, frame.Length, ProtocolLimits.FrameBytesMost);
        }
        catch (FormatException)
        {
            return frame.Length;
        }
    }

    /// <exception cref="FormatException">The frame is malformed, or too large.</exception>
    public static ReadOnlyMemory<byte> Open(ReadOnlyMemory<byte> frame, int bytesMax)
    {
        var (size, compressed, isMasked) = Read(frame);
        if (size > bytesMax || size > (long)compressed.Length * RatioMax)
        {
            throw new FormatException(
                $"A frame of {size} bytes is compressed to {compressed.Length}. The limits are "
                + $"{bytesMax} bytes and a ratio of {RatioMax}.");
        }

        var buffer = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            Decompress(compressed.Span, buffer.AsSpan(0, size));
            var opened = buffer.AsSpan(0, size).ToArray();
            if (isMasked)
            {
                HashMask.Remove(opened);
            }

            return IsOne(opened)
                ? throw new FormatException("A frame is compressed twice.")
                : opened;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Whether the middle of a frame shrinks by a sixteenth. What is encrypted or compressed
    /// already would cost both sides more time than storing it.
    /// </summary>
    private static bool SampleShrinks(byte[] frame) => BrotliEncoder.TryCompress(
        frame.AsSpan(frame.Length / 2, SampleBytes),
        stackalloc byte[SampleBytes - SampleBytes / 16], out _, Quality, Window);

    /// <summary>Decompresses until the output is full: the rest of a bomb is never made.</summary>
    private static void Decompress(ReadOnlySpan<byte> compressed, Span<byte> whole)
    {
        CheckWindow(compressed);
        var decoder = new BrotliDecoder();
        try
        {
            var status = decoder.Decompress(compressed, whole, out var read, out var written);
            if (status != OperationStatus.Done || written != whole.Length
                || read != compressed.Length)
            {
                throw new FormatException(
                    $"A compressed frame ended with {status} after {written} of {whole.Length} "
                    + $"bytes, having read {read} of {compressed.Length}.");
            }
        }
        finally
        {
            decoder.Dispose();
        }
    }

    /// <summary>
    /// Refuses large windows. The first bits say how much the receiver must remember (RFC 7932,
    /// section 9.1): up to 16 MiB, which no node needs here.
    /// </summary>
    private static void CheckWindow(ReadOnlySpan<byte> compressed)
    {
        var first = compressed.IsEmpty ? 0 : compressed[0];
        var window = (first & 1) == 0 ? 16
            : (first >> 1 & 7) is > 0 and var more ? 17 + more
            : 17;
        if (window > Window)
        {
            throw new FormatException(
                $"A compressed frame needs a window of 2^{window} bytes, but the limit is "
                + $"2^{Window}.");
        }
    }

    private static (int Bytes, ReadOnlyMemory<byte> Compressed, bool IsMasked) Read(
        ReadOnlyMemory<byte> frame)
    {
        var outer = new ProtobufReader(frame);
        outer.Next();
        var inner = new ProtobufReader(outer.Bytes);
        var (bytes, isMasked) = (0UL, false);
        ReadOnlyMemory<byte> compressed = default;
        while (inner.Next())
        {
            switch (inner.Field)
            {
                case Proto.Compressed.BytesFieldNumber:
                    bytes = inner.Varint;
                    break;
                case Proto.Compressed.BrotliFieldNumber:
                    compressed = inner.Bytes;
                    break;
                case Proto.Compressed.HashesMaskedFieldNumber:
                    isMasked = inner.Varint != 0;
                    break;
            }
        }

        return outer.IsAtEnd && bytes is > 0 and <= int.MaxValue
            ? ((int)bytes, compressed, isMasked)
            : throw new FormatException(
                "A compressed frame must state its size and be self-contained.");
    }
}
