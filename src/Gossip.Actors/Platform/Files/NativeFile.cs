using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform.Files;

/// <summary>System calls on files that .NET lacks, or whose errors it hides.</summary>
internal static class NativeFile
{
    private static bool IsLinux64 => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Flushes a file. On Linux, .NET 10.0.12 reports success where fsync fails.</summary>
    /// <exception cref="IOException">It may not be on the disk.</exception>
    public static void Flush(SafeFileHandle file, string path)
    {
        // EINVAL: a file system that has nothing to flush there.
        const int Einval = 22;
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(file);
        }
        else if (!(OperatingSystem.IsMacOS() && MacFlush.TryFlush(file, path))
            && Fsync(file) != 0 && Marshal.GetLastPInvokeError() != Einval)
        {
            throw LastError($"{path} cannot be flushed");
        }
    }

    /// <summary>Flushes a folder: only then is a new name in it durable.</summary>
    /// <exception cref="IOException">It may not be on the disk.</exception>
    public static void FlushFolder(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            _ = WindowsFolder.TryFlush(folder);
        }
        else
        {
            // O_CLOEXEC: a child process that inherited the folder would keep its volume busy.
            var closeOnExec = OperatingSystem.IsLinux() ? 0x80000
                : OperatingSystem.IsMacOS() ? 0x1000000
                : 0;
            using var open = Open(Native(folder), closeOnExec) is >= 0 and var number
                ? new SafeFileHandle(number, ownsHandle: true)
                : throw LastError($"{folder} cannot be opened");
            Flush(open, folder);
        }
    }

    /// <summary>Gives a file a second name; false if that name exists, or on Windows.</summary>
    public static bool TryLink(string existing, string path) =>
        !OperatingSystem.IsWindows() && Link(Native(existing), Native(path)) == 0;

    /// <summary>Gives the space of a range of bytes back, where the system can.</summary>
    public static void PunchHole(SafeFileHandle file, long start, long length)
    {
        const int PunchAndKeepSize = 3;
        _ = IsLinux64 ? Fallocate(file, PunchAndKeepSize, start, length) : 0;
    }

    /// <summary>Switches O_DIRECT on or off; false where the system has none.</summary>
    public static bool TrySetDirect(SafeFileHandle file, bool isOn)
    {
        const int SetFlags = 4;
        var direct = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 0x4000,
            Architecture.Arm64 => 0x10000,
            _ => 0,
        };
        return IsLinux64 && direct != 0 && Fcntl(file, SetFlags, isOn ? direct : 0) == 0;
    }

    public static IOException Error(string what, int errno) =>
        new($"{what} ({Marshal.GetPInvokeErrorMessage(errno)}).", errno);

    private static IOException LastError(string what) => Error(what, Marshal.GetLastPInvokeError());

    private static byte[] Native(string path) => [.. Encoding.UTF8.GetBytes(path), 0];

    [DllImport("libc", EntryPoint = "link")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Link(byte[] existing, byte[] path);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fsync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fallocate")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fallocate(SafeFileHandle file, int mode, long start, long length);

    [DllImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fcntl(SafeFileHandle file, int command, long argument);
}
