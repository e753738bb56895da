using System.Buffers;

namespace Gossip.Actors.Api.Packages.Files;

/// <summary>Files that are reloaded together, and the rules for reading them.</summary>
/// <param name="Name">The path that the settings give.</param>
/// <param name="List">Returns the paths of the files, which can vary for a directory.</param>
internal sealed record FileSet(string Name, Func<IEnumerable<string>> List)
{
    /// <summary>
    /// The default holds some 400,000 users, and keeps a wrong path from filling the memory.
    /// </summary>
    public int BytesMax { get; init; } = 64 << 20;

    /// <summary>The file that counts as unreadable if other users have access to it.</summary>
    public string? PrivatePath { get; init; }

    /// <summary>Whether a file that does not end with a line feed may be cut off.</summary>
    public bool EndsWithLineFeed { get; init; }

    /// <summary>Turns the reason why a file is unreadable into an error message.</summary>
    public Func<string, string> DescribeUnreadable { get; init; } =
        reason => $"{Name} cannot be read. {reason}";

    public static FileSet Of(string path) => new(path, () => [path]);

    /// <exception cref="IOException">A file is unreadable or too large.</exception>
    public List<FileContent> ReadAll() => [.. List().Select(Read)];

    /// <summary>Passes on a file's bytes in pieces, and returns the last one.</summary>
    public byte? Scan(string path, Action<ReadOnlySpan<byte>> consume)
    {
        using var file = Open(path);
        return Scan(file, consume);
    }

    private FileStream Open(string path) => path == PrivatePath
        ? PrivateFile.Open(path)
        : new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>A growing buffer would take three times the size of the file.</summary>
    private FileContent Read(string path)
    {
        using var file = Open(path);
        var length = file.CanSeek ? file.Length : 0;
        ThrowIfTooLarge(length);
        using var bytes = new MemoryStream((int)length);
        Scan(file, bytes.Write);
        return new(path, bytes.Length == bytes.Capacity ? bytes.GetBuffer() : bytes.ToArray());
    }

    private byte? Scan(FileStream file, Action<ReadOnlySpan<byte>> consume)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(64 * 1024);
        var total = 0L;
        byte? last = null;
        for (int count; (count = file.Read(buffer.Memory.Span)) > 0;)
        {
            total += count;
            ThrowIfTooLarge(total);
            last = buffer.Memory.Span[count - 1];
            consume(buffer.Memory.Span[..count]);
        }

        return last;
    }

    private void ThrowIfTooLarge(long bytes)
    {
        if (bytes > BytesMax)
        {
            throw new IOException($"The file is larger than {BytesMax >> 20} MiB.");
        }
    }
}
