using System.Globalization;

namespace Gossip.Actors.Storage.Keys;

/// <summary>
/// The file <c>node.key.next</c> with the key that replaces <c>node.key</c>. While it exists, a
/// rotation has begun and must be finished.
/// </summary>
internal sealed class PendingKeyFile(string directory, Passphrase? passphrase, TimeProvider time)
{
    public const string Name = KeyFile.Name + ".next";

    public const string RotatedPrefix = KeyFile.Name + ".rotated-";

    private string FilePath => Path.Combine(directory, Name);

    public string KeyPath => Path.Combine(directory, KeyFile.Name);

    public bool Waits => File.Exists(FilePath);

    /// <summary>Returns the current key's file, which must keep the key of this identity.</summary>
    public WatchedFile WatchKey(Did self) =>
        new(KeyPath, new KeyFileCheck(KeyPath, self, passphrase).IsSame);

    /// <exception cref="GossipException">key-…: nothing has changed.</exception>
    public P256Signer LoadOrCreate() => KeyFile.LoadOrCreate(directory, Name, passphrase);

    /// <summary>
    /// Makes this the node's key from the next start on. The old key is kept in a file named after
    /// the time: some peers may still have to get the rotation from the old identity.
    /// </summary>
    /// <exception cref="GossipException">key-unwritable: the rotation can be asked for again.
    /// </exception>
    public void TakeOver()
    {
        var key = KeyPath;
        var utc = time.GetUtcNow().UtcDateTime.ToString(
            "yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var kept = Path.Combine(directory, RotatedPrefix + utc);
        try
        {
            // Copies the old key with its permissions, completely or not at all; then one rename
            // swaps them.
            File.Copy(key, kept + ".new", overwrite: true);
            File.Move(kept + ".new", kept, overwrite: true);
            File.Move(FilePath, key, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GossipException(
                "key-unwritable",
                $"{key} cannot be replaced: "
                + PrivateFile.Explain(e, $"Give this user permission to write to {directory}")
                + " Then run gossip key rotate again.",
                e);
        }
    }
}
