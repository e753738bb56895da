using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Platform.Files;

/// <summary>
/// Reads the <see cref="FileStamp"/> on Windows. There, a backup program can set every time of a
/// file, including its change time. So the evidence is the number of the file's last record in the
/// volume's change journal (its USN), which only the file system assigns.
/// </summary>
internal static class WindowsFileStamp
{
    /// <summary>FSCTL_READ_FILE_USN_DATA.</summary>
    private const uint ReadUsnData = 0x000900EB;

    /// <summary>A record ends with the file's name, of at most 510 bytes.</summary>
    private const int RecordBytesMax = 1024;

    public static string? Read(string path)
    {
        // While any handle is open, the journal omits further changes of a kind that it has
        // recorded. So the stamp counts only if no other program is using the file.
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.None);
        ushort[] versions = [2, 3];
        var record = new byte[RecordBytesMax];
        var result = DeviceIoControl(
            file, ReadUsnData, versions, versions.Length * sizeof(ushort), record, record.Length,
            out var length, 0);
        return result != 0 && Parse(record.AsSpan(0, length)) is { } stamp
            ? $"{Environment.MachineName} {stamp} {File.GetLastWriteTimeUtc(file).Ticks}"
            : null;
    }

    /// <summary>
    /// Reads a USN_RECORD_V2 or V3 ([MS-FSCC] 2.3.62): the version at byte 4, and from byte 8 the
    /// ids of the file and its folder, and then the USN, which is 0 without a journal.
    /// </summary>
    internal static string? Parse(ReadOnlySpan<byte> record)
    {
        const int RecordBytesMin = 60;
        if (record.Length < RecordBytesMin
            || BitConverter.ToUInt16(record[4..]) is not ((2 or 3) and var version))
        {
            return null;
        }

        var ids = record.Slice(8, version == 2 ? 16 : 32);
        var usn = BitConverter.ToInt64(record[(8 + ids.Length)..]);
        return usn > 0 ? $"{Convert.ToHexString(ids)} {usn}" : null;
    }

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int DeviceIoControl(
        SafeFileHandle file, uint code, ushort[] input, int inputBytes, [Out] byte[] output,
        int outputBytes, out int returnedBytes, nint overlapped);
}
