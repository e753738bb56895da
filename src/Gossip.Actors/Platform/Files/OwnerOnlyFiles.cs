namespace Gossip.Actors.Platform.Files;

/// <summary>Creates files and folders that other users cannot open at any time.</summary>
internal static class OwnerOnlyFiles
{
    private const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a file for writing. A file that exists keeps its permissions.</summary>
    public static FileStream Create(
        string path, FileMode mode, FileOptions options = FileOptions.None, int bufferSize = 4096)
    {
        if (OperatingSystem.IsWindows())
        {
            return WindowsAcl.CreateFile(path, mode, options, bufferSize);
        }

        return new(path, new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.Write,
            Options = options,
            BufferSize = bufferSize,
            UnixCreateMode = ReadWrite,
        });
    }

    /// <summary>
    /// Closes a folder to other users. Returns false on Windows, or if another user owns the
    /// folder, as is usual for a volume of a container.
    /// </summary>
    public static bool TryRestrictFolder(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            return false;
        }

        try
        {
            File.SetUnixFileMode(folder, ReadWrite | UnixFileMode.UserExecute);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Creates a folder if it is missing.</summary>
    public static void CreateFolder(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsAcl.CreateFolder(folder);
        }
        else
        {
            Directory.CreateDirectory(folder, ReadWrite | UnixFileMode.UserExecute);
        }
    }
}
