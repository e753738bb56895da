using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform.Files;

/// <summary>Flushes a folder on Windows, where .NET cannot open one.</summary>
internal static class WindowsFolder
{
    private const uint GenericWrite = 0x40000000;
    private const uint ShareAll = 7;
    private const uint OpenExisting = 3;
    private const uint BackupSemantics = 0x02000000;

    /// <summary>
    /// Returns whether it worked. Windows documents FlushFileBuffers only for files and volumes,
    /// so a refusal is not an error.
    /// </summary>
    public static bool TryFlush(string folder)
    {
        using var handle = CreateFile(
            folder, GenericWrite, ShareAll, 0, OpenExisting, BackupSemantics, 0);
        return !handle.IsInvalid && FlushFileBuffers(handle) != 0;
    }

    [DllImport("kernel32.dll", EntryPoint = "CreateFileW", CharSet = CharSet.Unicode)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern SafeFileHandle CreateFile(
        string path, uint access, uint share, nint security, uint mode, uint flags, nint template);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int FlushFileBuffers(SafeFileHandle file);
}
