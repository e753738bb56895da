using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Writes whole blocks to files, past the page cache where the system can (O_DIRECT). They are
/// flushed at once anyway, and filling and evicting pages took as long as hashing them. Not
/// thread-safe.
/// </summary>
internal sealed class DirectWriter
{
    /// <summary>Offsets, lengths and addresses of direct writes are multiples of this.</summary>
    public const int BlockBytes = 4096;

    private const int Einval = 22;

    private Memory<byte> _buffer;
    private bool _isDirect = true;

    /// <summary>Rounds up to whole blocks.</summary>
    public static long Padded(long bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    /// <summary>Writes bytes at the start of a block, and zeros up to the next.</summary>
    /// <exception cref="IOException">They may be written in part.</exception>
    public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long start)
    {
        var blocks = BufferOf((int)Padded(bytes.Length));
        bytes.CopyTo(blocks);
        blocks[bytes.Length..].Clear();
        _isDirect = _isDirect && NativeFile.TrySetDirect(file, true);
        try
        {
            RandomAccess.Write(file, blocks, start);
        }
        catch (IOException e) when (_isDirect && e.HResult == Einval)
        {
            // The disk has larger blocks.
            _isDirect = false;
            NativeFile.TrySetDirect(file, false);
            RandomAccess.Write(file, blocks, start);
        }
    }

    private Span<byte> BufferOf(int bytes)
    {
        if (_buffer.Length < bytes)
        {
            var array = GC.AllocateUninitializedArray<byte>(
                Math.Max(bytes, ProtocolLimits.EntryBytesMax) + BlockBytes, pinned: true);
            var address = Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
            _buffer = array.AsMemory((int)(-address & (BlockBytes - 1)));
        }

        return _buffer.Span[..bytes];
    }
}
