namespace Gossip.Host.Configuration;

/// <summary>
/// The file in a data directory that holds the URL of the running node's API. Commands use it to
/// find the node.
/// </summary>
internal static class ApiAddressFile
{
    public static string PathIn(string directory) => Path.Combine(directory, "api.address");

    /// <summary>Replaces the file in one step, so that no reader sees a partial address.</summary>
    public static void Write(string directory, string address)
    {
        var file = PathIn(directory);
        File.WriteAllText($"{file}.new", $"{address}\n");
        File.Move($"{file}.new", file, overwrite: true);
    }

    /// <summary>Returns the address, or null if no node has left one.</summary>
    /// <exception cref="UnauthorizedAccessException">This user may not read the file.</exception>
    public static string? Read(string directory)
    {
        try
        {
            // A power cut can leave the file empty.
            return File.ReadAllText(PathIn(directory)).Trim() is [_, ..] address ? address : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Returns the address, or null if there is none that this user may read.</summary>
    public static string? ReadIfPermitted(string directory)
    {
        try
        {
            return Read(directory);
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
    }

    public static void Delete(string directory)
    {
        // File.Delete throws if the data directory was removed while the node was running.
        if (File.Exists(PathIn(directory)))
        {
            File.Delete(PathIn(directory));
        }
    }
}
