using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform.Files;

/// <summary>Flushes on macOS, where fsync leaves the data in the cache of the drive.</summary>
internal static class MacFlush
{
    private const int FullFsync = 51;
    private const int Interrupted = 4;

    /// <summary>Returns false if the file system lacks F_FULLFSYNC, as network shares do.</summary>
    /// <exception cref="IOException">The data may not be on the disk.</exception>
    public static bool TryFlush(SafeFileHandle file, string path) =>
        TryFlush(() => Fcntl(file, FullFsync) == -1 ? Marshal.GetLastPInvokeError() : 0, path);

    /// <summary>Interprets a call that returns its errno, or 0 on success.</summary>
    internal static bool TryFlush(Func<int> flush, string path)
    {
        int errno;
        do
        {
            errno = flush();
        }
        while (errno == Interrupted);

        if (errno == 0)
        {
            return true;
        }

        // After a write has failed, a second flush may report success although the data is lost.
        var error = NativeFile.Error($"{path} cannot be flushed", errno);
        return FileErrors.MacOS.IsDamage(error) || FileErrors.MacOS.IsDiskFull(error)
            ? throw error
            : false;
    }

    // Only the fixed parameters may be declared: Apple's arm64 passes variadic ones differently.
    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fcntl(SafeFileHandle file, int command);
}
