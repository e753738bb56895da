using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// File with large payload lists of one segment of a log, and nothing else. What is where
/// stands in the table <c>extents</c>: see <see cref="PayloadFiles"/>. Each list has blocks of its
/// own, so that a torn or failed write cannot harm the one before it.
/// </summary>
internal readonly record struct SegmentFile(string Folder, long Log, long Segment)
{
    /// <summary>
    /// A segment can have several files. Each further one has a number that is higher by this
    /// step, which is above the number of any segment.
    /// </summary>
    public const long PartStep = 10_000_000_000_000;

    public string Path =>
        System.IO.Path.Combine(Folder, FormattableString.Invariant($"{Log}-{Segment}"));

    /// <summary>Bytes; 0 when there is no such file.</summary>
    /// <exception cref="IOException">It is unknown whether there is one.</exception>
    public long Length
    {
        get
        {
            try
            {
                using var file = Open(FileAccess.Read);
                return RandomAccess.GetLength(file);
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return 0;
            }
        }
    }

    /// <summary>The folder that belongs to a database's file.</summary>
    public static string FolderOf(string database) => database + "-payloads";

    public static IEnumerable<SegmentFile> AllIn(string folder) =>
        from path in Directory.Exists(folder) ? Directory.GetFiles(folder) : []
        let numbers = Array.ConvertAll(
            System.IO.Path.GetFileName(path).Split('-'),
            part => long.TryParse(part, CultureInfo.InvariantCulture, out var number) ? number : -1)
        where numbers is [>= 0, >= 0]
        select new SegmentFile(folder, numbers[0], numbers[1]);

    /// <summary>Makes the file, with a name that is durable.</summary>
    public void Create()
    {
        Open(FileAccess.Write, FileMode.OpenOrCreate).Dispose();
        NativeFile.FlushFolder(Folder);
    }

    public SafeFileHandle Open(FileAccess access, FileMode mode = FileMode.Open) =>
        File.OpenHandle(Path, mode, access, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>Reads bytes; none when the file or the disk has lost any of them.</summary>
    public byte[] Read(long start, int length)
    {
        try
        {
            using var file = new FileStream(Open(FileAccess.Read), FileAccess.Read, bufferSize: 0);
            var bytes = GC.AllocateUninitializedArray<byte>(length);
            file.Position = start;
            file.ReadExactly(bytes);
            return bytes;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException
            or EndOfStreamException || FileErrors.Current.IsDamage(e))
        {
            return [];
        }
    }

    /// <summary>Overwrites ranges with zeros, durably, and gives their space back.</summary>
    public void Wipe(IEnumerable<(long Start, int Length)> ranges)
    {
        var end = Length;
        if (ranges.Where(range => range.Start < end).ToList() is not [_, ..] held)
        {
            return;
        }

        using var file = Open(FileAccess.Write);
        foreach (var (start, length) in held)
        {
            RandomAccess.Write(file, new byte[Math.Min(length, end - start)], start);
        }

        NativeFile.Flush(file, Path);
        held.ForEach(range => NativeFile.PunchHole(file, range.Start, range.Length));
    }

    /// <summary>Cuts off what lies after an end; deletes the file if that is all.</summary>
    public void Truncate(long end)
    {
        if (end <= 0 && File.Exists(Path))
        {
            File.Delete(Path);
        }
        else if (Length > end)
        {
            using var file = Open(FileAccess.Write);
            RandomAccess.SetLength(file, end);
        }
    }
}
