namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Remembers across one restart through which member a node joins after it left a second Akka
/// cluster. Otherwise it could join the members that stayed behind, and would have to leave again.
/// </summary>
internal static class ChosenMember
{
    private const string FileName = "join-through";

    public static void Save(string dataDirectory, string address)
    {
        try
        {
            PrivateFile.Write(Path.Combine(dataDirectory, FileName), address, replaces: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The store reports a full disk. Without this file the node asks all members.
        }
    }

    /// <summary>Returns the saved address and removes it; null if there is none.</summary>
    public static string? Take(string? dataDirectory)
    {
        var path = dataDirectory is null ? null : Path.Combine(dataDirectory, FileName);
        if (!File.Exists(path))
        {
            return null;
        }

        var address = File.ReadAllText(path);
        File.Delete(path);
        return address;
    }
}
