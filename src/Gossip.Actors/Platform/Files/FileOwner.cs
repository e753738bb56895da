using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform.Files;

/// <summary>The user and the group that own a file. .NET has no API for them.</summary>
internal readonly record struct FileOwner(uint User, uint Group)
{
    public const uint Root = 0;

    /// <summary>Reads the owner of an open file. Returns null except on Linux.</summary>
    public static FileOwner? Of(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000;
        return Read((int)file.DangerousGetHandle(), "", EmptyPath);
    }

    /// <summary>As above, for a path. Also returns null if there is no such file.</summary>
    public static FileOwner? Of(string path)
    {
        const int CurrentDirectory = -100;
        return Read(CurrentDirectory, path, flags: 0);
    }

    /// <summary>Makes this the owner of a file. Returns false if this process may not.</summary>
    public bool TryApplyTo(SafeFileHandle file) => Fchown(file, User, Group) == 0;

    private static FileOwner? Read(int start, string path, int flags)
    {
        // The structure of statx has what is known at byte 0, the user at 20 and the group at 24.
        const uint Wanted = 0x8 | 0x10;
        var buffer = new byte[256];
        try
        {
            return OperatingSystem.IsLinux()
                && Statx(start, [.. Encoding.UTF8.GetBytes(path), 0], flags, Wanted, buffer) == 0
                && (BitConverter.ToUInt32(buffer, 0) & Wanted) == Wanted
                ? new(BitConverter.ToUInt32(buffer, 20), BitConverter.ToUInt32(buffer, 24))
                : null;
        }
        catch (Exception e) when (e is EntryPointNotFoundException or DllNotFoundException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "statx")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Statx(int file, byte[] path, int flags, uint mask, byte[] buffer);

    [DllImport("libc", EntryPoint = "fchown")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Fchown(SafeFileHandle file, uint user, uint group);
}
