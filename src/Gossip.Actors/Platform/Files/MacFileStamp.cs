using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Actors.Platform.Files;

/// <summary>
/// Reads the <see cref="FileStamp"/> on macOS: the machine, the inode, and the times of birth and
/// of the last change. According to setattrlist(2), programs cannot set the latter.
/// </summary>
internal static class MacFileStamp
{
    /// <summary>The structure has 144 bytes.</summary>
    private const int StatusBytesMax = 256;

    public static string? Read(string path)
    {
        // Other file systems may have coarse times, or no change time of their own.
        if (new DriveInfo(path).DriveFormat != "apfs")
        {
            return null;
        }

        byte[] name = [.. Encoding.UTF8.GetBytes(path), 0];
        var status = new byte[StatusBytesMax];
        var result = RuntimeInformation.ProcessArchitecture == Architecture.X64
            ? StatOnIntel(name, status)
            : Stat(name, status);
        var machine = new byte[16];
        long[] oneSecond = [1, 0];
        return result == 0 && GetHostUuid(machine, oneSecond) == 0
            && Parse(status, new FileInfo(path).Length) is { } stamp
                ? $"{Convert.ToHexString(machine)} {stamp}"
                : null;
    }

    /// <summary>
    /// Reads a struct stat (sys/stat.h): the inode at byte 8, the change at 64, the birth at 80 and
    /// the length at 96. The length, which .NET reports too, confirms this layout.
    /// </summary>
    internal static string? Parse(byte[] status, long length)
    {
        return At(96) == length && At(8) != 0 && At(64) > 0
            ? $"{At(8)}@{Time(80)} {Time(64)}"
            : null;

        string Time(int offset) => $"{At(offset)}.{At(offset + 8):d9}";

        long At(int offset) => BitConverter.ToInt64(status, offset);
    }

    [DllImport("libc", EntryPoint = "stat")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Stat(byte[] path, [Out] byte[] status);

    // There, the plain name belongs to an older structure with inodes of 32 bits.
    [DllImport("libc", EntryPoint = "stat$INODE64")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int StatOnIntel(byte[] path, [Out] byte[] status);

    [DllImport("libc", EntryPoint = "gethostuuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetHostUuid([Out] byte[] id, long[] timeout);
}
