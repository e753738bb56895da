using System.Runtime.InteropServices;

namespace Gossip.Actors.Platform.Files;

/// <summary>
/// Identity of a file. A copy has another inode, device or machine. The inode includes the time of
/// birth, since the system uses freed inodes again.
/// </summary>
internal sealed record FileIdentity(string Device, string Inode, string Machine)
{
    private const string MachineFile = "/etc/machine-id";
    private const string BootFile = "/proc/sys/kernel/random/boot_id";

    /// <summary>Differs after each start of the operating system; empty when unknown.</summary>
    public static string Boot => ReadId(BootFile);

    /// <summary>Reads a file's identity. Unknown parts are empty.</summary>
    public static FileIdentity Of(string path)
    {
        var key = Stat(path)?.Key;
        var inode = key?.Born is { } born ? $"{key?.Inode}@{born}" : $"{key?.Inode}";
        return new(
            key is { } known ? $"{known.DeviceMajor}:{known.DeviceMinor}" : "",
            SystemServices.Current.MapFileAttribute(path, inode), ReadId(MachineFile));
    }

    /// <summary>
    /// Reads when the file's content or metadata changed last; empty when unknown. Only the system
    /// sets this time, so restoring an old content does not restore it.
    /// </summary>
    public static string ChangeOf(string path) => SystemServices.Current.MapFileAttribute(
        path, Stat(path, wantsChange: true)?.Change.ToString() ?? "");

    /// <summary>Whether a path leads to a pipe; false when unknown.</summary>
    public static bool IsPipe(string path) => Stat(path)?.IsPipe == true;

    /// <summary>
    /// Reads which file a path names now, and its length. Returns null when there is none. The
    /// identity is empty where the system does not report one. Every commit calls it.
    /// </summary>
    public static (Key Identity, long Length)? Find(string path) =>
        Stat(path) is { } found ? (found.Key, found.Length)
        : new FileInfo(path) is { Exists: true } file ? (default(Key), file.Length)
        : null;

    /// <summary>Describes a difference from the recorded identity; null without one.</summary>
    public string? DiffersFrom(FileIdentity recorded) =>
        Differs(Machine, recorded.Machine) ? "it was copied from another machine"
        : Differs(Device, recorded.Device) ? "it was copied from another device"
        : HasOtherInodeThan(recorded) ? "it was copied from another place, or restored"
        : null;

    /// <summary>Unlike the device and the machine, the inode stays when a volume moves.</summary>
    public bool HasOtherInodeThan(FileIdentity recorded) => Differs(Inode, recorded.Inode);

    private static bool Differs(string now, string recorded) =>
        now.Length > 0 && recorded.Length > 0 && now != recorded;

    private static string ReadId(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllText(file).Trim() : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>
    /// Calls statx, whose structure is the same on every architecture: what is known at byte 0, the
    /// type at 28, the inode at 32, the length at 40, birth at 80, change at 96, the device at 136
    /// and 140. Once the time of change was asked for, Linux 6.13 and later write the file's inode
    /// at its next flush, which would cost each commit another write.
    /// </summary>
    private static Status? Stat(string path, bool wantsChange = false)
    {
        const int CurrentDirectory = -100;
        const int TypeBits = 0xF000;
        const int Pipe = 0x1000;
        const uint TypeWanted = 0x1;
        const uint ChangeWanted = 0x80;
        const uint InodeWanted = 0x100;
        const uint LengthWanted = 0x200;
        const uint BirthWanted = 0x800;
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        Span<byte> buffer = stackalloc byte[256];
        var wanted = TypeWanted | InodeWanted | LengthWanted | BirthWanted
            | (wantsChange ? ChangeWanted : 0);
        try
        {
            if (Native.Statx(CurrentDirectory, path, 0, wanted, ref buffer[0]) != 0)
            {
                return null;
            }
        }
        catch (Exception e) when (e is EntryPointNotFoundException or DllNotFoundException)
        {
            return null;
        }

        var hasBirth = (BitConverter.ToUInt32(buffer) & BirthWanted) != 0;
        var key = new Key(
            BitConverter.ToUInt32(buffer[136..]), BitConverter.ToUInt32(buffer[140..]),
            BitConverter.ToUInt64(buffer[32..]), hasBirth ? Time.Read(buffer[80..]) : null);
        return new(
            key, Time.Read(buffer[96..]), BitConverter.ToInt64(buffer[40..]),
            (BitConverter.ToUInt16(buffer[28..]) & TypeBits) == Pipe);
    }

    /// <summary>Identifies a file on this machine.</summary>
    internal readonly record struct Key(
        uint DeviceMajor, uint DeviceMinor, ulong Inode, Time? Born);

    /// <summary>Its text is part of stored identities.</summary>
    internal readonly record struct Time(ulong Seconds, uint Nanoseconds)
    {
        public static Time Read(ReadOnlySpan<byte> bytes) =>
            new(BitConverter.ToUInt64(bytes), BitConverter.ToUInt32(bytes[8..]));

        public override string ToString() => $"{Seconds}.{Nanoseconds:d9}";
    }

    private readonly record struct Status(Key Key, Time Change, long Length, bool IsPipe);

    private static class Native
    {
        [DllImport("libc", EntryPoint = "statx", BestFitMapping = false)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Statx(
            int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask,
            ref byte buffer);
    }
}
