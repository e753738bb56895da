namespace Gossip.Actors.Storage.Keys;

/// <summary>
/// A file that marks a key with which no node has run yet. A node that finds any other key and no
/// store must assume that the store was lost, and begins at high positions.
/// </summary>
/// <remarks>
/// The mark names the key and the directory. It therefore does not apply to an older key that is
/// put in place of the new one, or to a copy of the directory, which can be deployed repeatedly.
/// </remarks>
internal static class UnusedKeyMark
{
    public const string Name = KeyFile.Name + ".unused";

    public static void Write(string directory, Did key)
    {
        try
        {
            FileIn(directory).Write(TextOf(directory, key));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without the mark the first start only skips positions needlessly.
        }
    }

    public static bool Applies(string directory, Did key)
    {
        try
        {
            return FileIn(directory).Read() == TextOf(directory, key);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public static void Remove(string directory) => FileIn(directory).Delete();

    private static EpochFile FileIn(string directory) => new(directory, Name);

    private static string TextOf(string directory, Did key) =>
        $"{key}/{FileIdentity.Of(directory).Inode}";
}
