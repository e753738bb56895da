namespace Gossip.Actors.Platform.Files;

/// <summary>Recognizes the file systems on which SQLite's write-ahead log is not safe.</summary>
internal static class NetworkFileSystem
{
    /// <summary>The write-ahead log needs memory that all processes share.</summary>
    private static readonly string[] Formats =
        ["nfs", "nfs4", "cifs", "smb2", "smb3", "9p", "fuse.sshfs", "ceph", "afs"];

    /// <summary>Returns a warning for the format of a drive; null if it is a local one.</summary>
    public static string? WarningForFormat(string format) => Formats.Contains(format)
        ? $"The data directory is on a network file system ({format}), where SQLite can corrupt "
            + "its data. Use a local disk."
        : null;

    /// <summary>Sandboxes and virtual machines also use 9p for the local disk of their host.
    /// </summary>
    public static string? RefusalForFormat(string format) =>
        format == "9p" ? null : WarningForFormat(format);

    /// <summary>Returns the format where a directory is or will be; empty if it is not known.
    /// </summary>
    public static string FormatOf(string directory)
    {
        try
        {
            var path = Path.GetFullPath(directory);
            return !Directory.Exists(path) && Path.GetDirectoryName(path) is { } parent
                ? FormatOf(parent)
                : new DriveInfo(path).DriveFormat;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or ArgumentException)
        {
            return "";
        }
    }
}
