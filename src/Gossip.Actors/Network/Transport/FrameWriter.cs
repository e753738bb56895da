using System.Buffers;
using System.Buffers.Binary;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Combines queued frames into few writes. Small ones share a buffer with their lengths; a large
/// one is written without a copy.
/// </summary>
internal static class FrameWriter
{
    /// <summary>
    /// Four TLS records: larger writes gain nothing, and larger frames are not copied.
    /// </summary>
    private const int BufferBytes = 64 * 1024;

    /// <summary>
    /// Writes frames. Each write must end before a deadline, which the caller sets anew for each.
    /// </summary>
    public static async ValueTask WriteAsync(
        IReadOnlyList<OutboundFrame> frames,
        Func<ReadOnlyMemory<byte>, ValueTask> writeAsync)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var used = 0;
            foreach (var frame in frames)
            {
                BinaryPrimitives.WriteInt32BigEndian(buffer.AsSpan(used), frame.Length);
                used += FrameReader.PrefixBytes;
                foreach (var part in new[] { frame.Head, frame.Tail })
                {
                    // Room for the next length is always left.
                    if (used + part.Length + FrameReader.PrefixBytes <= BufferBytes)
                    {
                        part.CopyTo(buffer.AsMemory(used));
                        used += part.Length;
                        continue;
                    }

                    await writeAsync(buffer.AsMemory(0, used)).ConfigureAwait(false);
                    await writeAsync(part).ConfigureAwait(false);
                    used = 0;
                }
            }

            if (used > 0)
            {
                await writeAsync(buffer.AsMemory(0, used)).ConfigureAwait(false);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
