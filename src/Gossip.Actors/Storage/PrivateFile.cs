using System.Buffers;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Storage;

/// <summary>A file that users other than its owner could read, change or replace.</summary>
internal sealed class FileExposedException(string message) : IOException(message)
{
    /// <summary>Whether the file itself is private, but others can write to its folder.</summary>
    internal bool IsCausedByFolder { get; init; }
}

/// <summary>
/// Reads and writes files with secrets, for their owner only (0600). A file with wider permissions
/// is not read, nor one in a folder where other users could replace it. On Linux, a file that
/// root owns may also be readable by its group, as Kubernetes and systemd provide secrets.
/// </summary>
internal static class PrivateFile
{
    internal const char ByteOrderMark = '\uFEFF';

    private const UnixFileMode Others =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private const UnixFileMode OthersWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>
    /// Reads a text file in UTF-8, or in the encoding of its byte order mark. Checks the
    /// permissions of the open file, so it cannot be swapped.
    /// </summary>
    /// <exception cref="FileExposedException">With what to do.</exception>
    /// <exception cref="IOException">It cannot be read, or is larger.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read it.</exception>
    public static string Read(string path, int bytesMax) =>
        SavedText.DecodeLossy(ReadBytes(path, bytesMax));

    /// <summary>
    /// Reads a file with its byte order mark. Bytes that are not UTF-8 become U+FFFD.
    /// </summary>
    internal static string ReadVerbatim(string path, int bytesMax) =>
        Encoding.UTF8.GetString(ReadBytes(path, bytesMax));

    /// <summary>Opens a file for reading, and checks the permissions of the open file.</summary>
    internal static FileStream Open(string path)
    {
        var file = File.OpenHandle(path);
        try
        {
            if (!OperatingSystem.IsWindows())
            {
                RefuseExposed(path, File.GetUnixFileMode(file), FileOwner.Of(file));
            }

            return new(file, FileAccess.Read, bufferSize: 0);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    internal static byte[] ReadBytes(string path, int bytesMax)
    {
        using var stream = Open(path);
        var bytes = new ArrayBufferWriter<byte>();
        while (bytes.WrittenCount <= bytesMax && stream.Read(bytes.GetSpan()) is > 0 and var read)
        {
            bytes.Advance(read);
        }

        return bytes.WrittenCount <= bytesMax
            ? bytes.WrittenSpan.ToArray()
            : throw new IOException($"{path} has more than {bytesMax} bytes.");
    }

    /// <summary>
    /// Writes a new file and renames it, so that a crash leaves the old one or the new one
    /// complete. Uses WriteThrough, since a flush reports success on Linux although the disk
    /// refused it. On Linux, a file that root replaces keeps its owner.
    /// </summary>
    /// <exception cref="IOException">It cannot be written, or is there and must not be.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write there.</exception>
    public static void Write(string path, string text, bool replaces)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        CreateFolder(folder);
        var aside = path + ".new";
        File.Delete(aside);
        using (var file = OwnerOnlyFiles.Create(
            aside, FileMode.CreateNew, FileOptions.WriteThrough, bufferSize: 0))
        {
            // The owner of a file that is only in the way must not get the secret.
            if (replaces)
            {
                KeepOwner(path, file.SafeFileHandle);
            }

            file.Write(Encoding.UTF8.GetBytes(text));
        }

        File.Move(aside, path, replaces);
        NativeFile.FlushFolder(folder);
    }

    /// <summary>
    /// Explains why a file could not be written, and what to do: free space when the disk is full,
    /// else the caller's advice.
    /// </summary>
    internal static string Explain(Exception e, string advice) =>
        $"{e.Message.TrimEnd('.')}. {(IsDiskFull(e) ? "Free space on its disk" : advice)}.";

    internal static bool IsDiskFull(Exception e) => FileErrors.Current.IsDiskFull(e);

    /// <summary>
    /// Gives a new file to the owner of the one that it replaces. Otherwise a command that runs as
    /// root would lock a node out of its own file.
    /// </summary>
    private static void KeepOwner(string replaced, SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess
            || FileOwner.Of(replaced) is not { } owner || !owner.TryApplyTo(file))
        {
            return;
        }

        if (owner is { User: FileOwner.Root, Group: not FileOwner.Root })
        {
            var groupRead = File.GetUnixFileMode(replaced) & UnixFileMode.GroupRead;
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | groupRead);
        }
    }

    private static void RefuseExposed(string path, UnixFileMode file, FileOwner? owner)
    {
        // Root chose who may read it. The group's bit also shows for an access control list, by
        // which systemd gives a credential of root:root to a service.
        var isProvided = owner is { User: FileOwner.Root, Group: var group }
            && (group != FileOwner.Root || !Environment.IsPrivilegedProcess);
        if (isProvided && (file & Others & ~UnixFileMode.GroupRead) != 0)
        {
            throw new FileExposedException(
                $"{path} is accessible to users other than its owner. Run: "
                + $"{ShellCommand.Format("chmod 640", [path])}. For a Kubernetes Secret, set "
                + "defaultMode: 0440 and an fsGroup.");
        }

        if (!isProvided && (file & Others) != 0)
        {
            throw new FileExposedException(
                $"{path} is accessible to users other than its owner. Run: "
                + $"{ShellCommand.Format("chmod 600", [path])}.");
        }

        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var mode = OperatingSystem.IsWindows() ? UnixFileMode.None : File.GetUnixFileMode(folder);

        // With the sticky bit, as /tmp has it, only a file's owner can replace it.
        if ((mode & OthersWrite) != 0 && (mode & UnixFileMode.StickyBit) == 0)
        {
            throw new FileExposedException(
                $"Other users could replace {path}. Run: "
                + $"{ShellCommand.Format("chmod go-w", [folder])}.")
            {
                IsCausedByFolder = true,
            };
        }
    }

    /// <summary>Creates a folder for its owner alone when it is missing.</summary>
    internal static void CreateFolder(string folder) => OwnerOnlyFiles.CreateFolder(folder);
}
