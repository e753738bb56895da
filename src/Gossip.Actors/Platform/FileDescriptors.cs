using System.Runtime.InteropServices;

namespace Gossip.Actors.Platform;

/// <summary>Reads the limit on the open files of this process, and its use.</summary>
internal static class FileDescriptors
{
    // The values of RLIMIT_NOFILE.
    private const int LinuxResource = 7;
    private const int MacResource = 8;

    /// <summary>Returns the limit that is in effect now; null without one, as on Windows.</summary>
    public static int? ReadLimit()
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
        {
            return null;
        }

        var resource = OperatingSystem.IsLinux() ? LinuxResource : MacResource;
        var isKnown = GetLimits(resource, out var limits) == 0;
        return isKnown && limits.Soft <= int.MaxValue ? (int)limits.Soft : null;
    }

    public static long NumberOf(SafeHandle handle) => handle.DangerousGetHandle();

    /// <summary>Returns the number that the next file would get; null if none opens.</summary>
    public static long? FindLowestFree()
    {
        try
        {
            using var probe = File.OpenHandle("/dev/null");
            return NumberOf(probe);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Visits every open descriptor. Returns 0 if the system does not list them.</summary>
    public static int CountOpen()
    {
        try
        {
            return Directory.GetFileSystemEntries("/dev/fd").Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimits(int resource, out Limits limits);

    /// <summary>The size leaves room for the hard limit, which follows the soft one.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 16)]
    private struct Limits
    {
        public nuint Soft;
    }
}
