namespace Gossip.Actors.Storage;

/// <summary>Creates a private file that several processes may try to create at once.</summary>
internal static class ExclusiveFile
{
    /// <summary>Returns false if the file exists. No reader ever sees a part of it.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write there.</exception>
    public static bool TryCreate(string path, string text)
    {
        var draft = $"{path}.{RandomSource.NextHex(16)}";
        PrivateFile.Write(draft, text, replaces: false);
        try
        {
            // On Unix, File.Move checks and then renames, which can replace another process's file.
            // It remains for file systems without hard links, and fails if the file exists.
            if (!NativeFile.TryLink(draft, path))
            {
                File.Move(draft, path);
            }

            NativeFile.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
            return true;
        }
        catch (IOException) when (File.Exists(path))
        {
            return false;
        }
        finally
        {
            File.Delete(draft);
        }
    }
}
