using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Keeps values that do not fit into memory in temporary files. The store has them too, so nothing
/// is flushed. A file has no name, and the garbage collector closes it when none of its values is
/// in use. Thread-safe.
/// </summary>
/// <param name="directory">The node's data directory; null for that of temporary files.</param>
internal sealed class OverflowFiles(string? directory)
{
    /// <summary>One value keeps its whole file, and each file needs a descriptor.</summary>
    private const int FileBytesMax = 32 << 20;

    private readonly Lock _gate = new();
    private readonly WeakReference<SafeFileHandle?> _file = new(null);
    private long _length;

    /// <summary>Returns memory that reads the file at each use; null if it cannot be written.
    /// </summary>
    public ReadOnlyMemory<byte>? TryAdd(ReadOnlySpan<byte> value)
    {
        using var scope = _gate.EnterScope();
        try
        {
            if (!_file.TryGetTarget(out var file) || _length >= FileBytesMax)
            {
                file = CreateFile();
                _file.SetTarget(file);
                _length = 0;
            }

            RandomAccess.Write(file, value, _length);
            var stored = new StoredValue(file, _length, value.Length);
            _length += value.Length;
            return stored.Memory;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private SafeFileHandle CreateFile()
    {
#pragma warning disable RS0030 // The name is deleted at once, so nothing depends on it.
        var path = directory is null
            ? Path.GetTempFileName()
            : Path.Combine(directory, $"latest-{Path.GetRandomFileName()}");
#pragma warning restore RS0030
        var file =
            File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        return file;
    }

    private sealed class StoredValue(SafeFileHandle file, long offset, int length)
        : MemoryManager<byte>
    {
        public override Memory<byte> Memory => CreateMemory(length);

        public override Span<byte> GetSpan() => Read();

        public override MemoryHandle Pin(int elementIndex = 0) =>
            Read().AsMemory(elementIndex).Pin();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }

        private byte[] Read()
        {
            var bytes = new byte[length];
            return RandomAccess.Read(file, bytes, offset) == length
                ? bytes
                : throw new IOException("A temporary file with latest values is incomplete.");
        }
    }
}
