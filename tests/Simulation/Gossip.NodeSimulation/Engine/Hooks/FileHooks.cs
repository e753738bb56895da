using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Gossip.NodeSimulation;

/// <summary>Records the files that a process opens, and fails its writes to a full disk.</summary>
internal static unsafe class FileHooks
{
    /// <summary>ENOSPC on Linux.</summary>
    private const int NoSpace = 28;

    // The positions of two functions in sqlite3_vfs on a 64-bit system: sqlite.org/c3ref/vfs.html.
    private const int SetSystemCallSlot = 18;
    private const int GetSystemCallSlot = 19;

    private static delegate* unmanaged<int, void*, nuint, long, nint> _systemWrite;

    public static void Install()
    {
        // The driver starts a timer for its pools, which must not belong to a simulated process.
        SqliteConnection.ClearAllPools();

        Hook.After(Hook.Find(typeof(SafeFileHandle), "Init"), RecordFile);
        Type[] writing =
            [typeof(SafeFileHandle), typeof(ReadOnlySpan<byte>), typeof(long).MakeByRefType()];
        Hook.Before(Hook.Find(typeof(RandomAccess), "WriteAtOffset", writing), ThrowIfFull);
        Hook.Before(Hook.Find(typeof(RandomAccess), "WriteGatherAtOffset"), ThrowIfFull);
        Hook.After(Hook.Find(typeof(sqlite3), "New"), RecordDatabase);
        Hook.After(Hook.Find(typeof(sqlite3_stmt), "From"), RecordStatement);
        Hook.After(Hook.Find(typeof(SqliteConnectionStringBuilder), "get_Pooling"), DisablePool);
        InterceptSqliteWrites();
    }

    /// <summary>Pools are static, and would hand out the connections of a dead process.</summary>
    private static void DisablePool(ref bool __result) => __result = false;

    private static void InterceptSqliteWrites()
    {
        var library = NativeLibrary.Load("e_sqlite3", typeof(FileHooks).Assembly, null);
        var find = NativeLibrary.GetExport(library, "sqlite3_vfs_find");
        var system = ((delegate* unmanaged<byte*, nint*>)find)(null);
        FlushHooks.Install(system);
        var get = (delegate* unmanaged<nint*, byte*, void*>)system[GetSystemCallSlot];
        var set = (delegate* unmanaged<nint*, byte*, void*, int>)system[SetSystemCallSlot];
        fixed (byte* plain = "pwrite\0"u8, large = "pwrite64\0"u8)
        {
            var name = get(system, plain) is null ? large : plain;
            _systemWrite = (delegate* unmanaged<int, void*, nuint, long, nint>)get(system, name);
            if (_systemWrite is null)
            {
                throw new NotSupportedException("This build of SQLite does not use pwrite.");
            }

            set(system, name, (delegate* unmanaged<int, void*, nuint, long, nint>)&WriteUnlessFull);
        }
    }

    /// <summary>SQLite reports a write of zero bytes as SQLITE_FULL.</summary>
    [UnmanagedCallersOnly]
    private static nint WriteUnlessFull(int file, void* bytes, nuint count, long offset) =>
        IsOnFullDisk(file) ? 0 : _systemWrite(file, bytes, count, offset);

    private static void ThrowIfFull(SafeFileHandle handle)
    {
        if (IsOnFullDisk(handle.DangerousGetHandle()))
        {
            throw new IOException("No space left on device", NoSpace);
        }
    }

    private static bool IsOnFullDisk(nint descriptor) =>
        SimulatedProcess.Running?.Hardware.Disk is { IsFull: true } disk
        && disk.Contains(new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget);

    private static void RecordFile(SafeFileHandle __instance, string path)
    {
        if (SimulatedProcess.Running is { } process && process.Hardware.Disk.Contains(path))
        {
            process.Files.Add(__instance);
        }
    }

    private static void RecordDatabase(sqlite3 __result) =>
        SimulatedProcess.Running?.Files.Add(__result);

    private static void RecordStatement(sqlite3_stmt __result) =>
        SimulatedProcess.Running?.Files.Add(__result);
}
