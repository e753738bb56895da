using System.Runtime.InteropServices;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>
/// Reports the writes and flushes of SQLite to the <see cref="WriteCache"/> of their disk. SQLite
/// cannot replace its call of fsync, so this class replaces the methods of each file that it opens.
/// </summary>
internal static unsafe class FlushHooks
{
    // Positions in sqlite3_vfs and sqlite3_io_methods: sqlite.org/c3ref/io_methods.html.
    private const int OpenSlot = 5;
    private const int CloseSlot = 1;
    private const int ReadSlot = 2;
    private const int WriteSlot = 3;
    private const int TruncateSlot = 4;
    private const int SyncSlot = 5;
    private const int SizeSlot = 6;
    private const int MethodSlots = 19;

    private const int Success = 0;

    /// <summary>The changed copy of each of SQLite's tables of methods.</summary>
    private static readonly Dictionary<nint, nint> Tables = [];

    private static readonly Dictionary<nint, WatchedFile> Files = [];

    private static delegate* unmanaged<nint, byte*, nint*, int, int*, int> _open;

    /// <summary>Returns the disk of the current run that has a path; null if none has it.</summary>
    public static Func<string, Disk?> FindDisk { get; set; } = _ => null;

    /// <param name="system">SQLite's default sqlite3_vfs.</param>
    public static void Install(nint* system)
    {
        _open = (delegate* unmanaged<nint, byte*, nint*, int, int*, int>)system[OpenSlot];
        system[OpenSlot] = (nint)(delegate* unmanaged<nint, byte*, nint*, int, int*, int>)&Open;
    }

    /// <summary>The first field of a file points to its methods.</summary>
    [UnmanagedCallersOnly]
    private static int Open(nint system, byte* name, nint* file, int flags, int* actualFlags)
    {
        var result = _open(system, name, file, flags, actualFlags);
        if (result == Success && SimulatedProcess.Running is not null
            && Marshal.PtrToStringUTF8((nint)name) is { } path && FindDisk(path) is { } disk)
        {
            var watched = Files[(nint)file] = new(disk.Cache, path, *file);
            *file = ReplaceMethods(*file);
            if (MeasureLength(watched, (nint)file) == 0)
            {
                // The cache may have writes to a deleted file of this name.
                disk.Cache.Flush(path);
            }
        }

        return result;
    }

    private static nint ReplaceMethods(nint original)
    {
        if (!Tables.TryGetValue(original, out var copy))
        {
            var table = (nint*)NativeMemory.Alloc(MethodSlots, (nuint)sizeof(nint));
            new Span<nint>((nint*)original, MethodSlots).CopyTo(new(table, MethodSlots));
            table[CloseSlot] = (nint)(delegate* unmanaged<nint, int>)&Close;
            table[WriteSlot] = (nint)(delegate* unmanaged<nint, byte*, int, long, int>)&Write;
            table[TruncateSlot] = (nint)(delegate* unmanaged<nint, long, int>)&Truncate;
            table[SyncSlot] = (nint)(delegate* unmanaged<nint, int, int>)&Sync;
            Tables[original] = copy = (nint)table;
        }

        return copy;
    }

    [UnmanagedCallersOnly]
    private static int Close(nint file)
    {
        Files.Remove(file, out var watched);
        return ((delegate* unmanaged<nint, int>)watched!.GetMethod(CloseSlot))(file);
    }

    [UnmanagedCallersOnly]
    private static int Write(nint file, byte* bytes, int count, long offset)
    {
        var watched = Files[file];
        var length = MeasureLength(watched, file);
        var former = new byte[Math.Clamp(length - offset, 0, count)];
        var read = (delegate* unmanaged<nint, byte*, int, long, int>)watched.GetMethod(ReadSlot);
        fixed (byte* target = former)
        {
            _ = former.Length == 0 ? Success : read(file, target, former.Length, offset);
        }

        var write = (delegate* unmanaged<nint, byte*, int, long, int>)watched.GetMethod(WriteSlot);
        var result = write(file, bytes, count, offset);
        if (result == Success)
        {
            var markers = watched.IsOfStore ? Markers.FindIn(new(bytes, count)) : [];
            watched.Cache.Add(watched.Path, new(offset, former, length, markers));
        }

        return result;
    }

    /// <summary>A truncation counts as a flush, because the cache cannot undo it.</summary>
    [UnmanagedCallersOnly]
    private static int Truncate(nint file, long length)
    {
        var watched = Files[file];
        watched.Cache.Flush(watched.Path);
        var truncate = (delegate* unmanaged<nint, long, int>)watched.GetMethod(TruncateSlot);
        return truncate(file, length);
    }

    [UnmanagedCallersOnly]
    private static int Sync(nint file, int flags)
    {
        var watched = Files[file];
        watched.Cache.Flush(watched.Path);
        return ((delegate* unmanaged<nint, int, int>)watched.GetMethod(SyncSlot))(file, flags);
    }

    private static long MeasureLength(WatchedFile watched, nint file)
    {
        long length;
        _ = ((delegate* unmanaged<nint, long*, int>)watched.GetMethod(SizeSlot))(file, &length);
        return length;
    }

    private sealed record WatchedFile(WriteCache Cache, string Path, nint Methods)
    {
        public bool IsOfStore { get; } = System.IO.Path.GetFileName(Path)
            .StartsWith(SqliteStore.FileName, StringComparison.Ordinal);

        /// <summary>Returns SQLite's own method.</summary>
        public nint GetMethod(int slot) => ((nint*)Methods)[slot];
    }
}
