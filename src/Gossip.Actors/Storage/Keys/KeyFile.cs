namespace Gossip.Actors.Storage.Keys;

/// <summary>
/// The file <c>node.key</c> with a node's private key (PKCS#8 PEM), readable only by its owner and,
/// with a passphrase, encrypted.
/// </summary>
internal static class KeyFile
{
    public const string Name = "node.key";

    /// <summary>
    /// Most bytes that are read. A PEM of P-256 has about 250, an encrypted one 400.
    /// </summary>
    private const int BytesMax = 16 * 1024;

    /// <summary>Loads the key in this directory; creates both if they do not exist.</summary>
    /// <exception cref="GossipException">
    /// key-unreadable, key-exposed, key-invalid, key-unwritable: with what to do.
    /// </exception>
    public static P256Signer LoadOrCreate(string directory) => LoadOrCreate(directory, null);

    /// <summary>As above; the passphrase decrypts the key, or encrypts a new one.</summary>
    /// <exception cref="GossipException">
    /// As above, and key-locked, key-plain, key-passphrase-wrong, passphrase-invalid.
    /// </exception>
    public static P256Signer LoadOrCreate(string directory, Passphrase? passphrase)
    {
        var isNew = !File.Exists(Path.Combine(directory, Name));
        var keys = LoadOrCreate(directory, Name, passphrase);
        if (isNew)
        {
            UnusedKeyMark.Write(directory, keys.Self);
        }

        return keys;
    }

    internal static P256Signer LoadOrCreate(string directory, string name, Passphrase? passphrase)
    {
        var path = Path.Combine(directory, name);
        return File.Exists(path)
            ? Load(path, passphrase)
            : Save(path, P256Signer.Generate(), passphrase, replaces: false);
    }

    /// <summary>
    /// Replaces the key file atomically: decrypts it with one passphrase and encrypts it with
    /// another. Null stands for an unencrypted file.
    /// </summary>
    /// <exception cref="GossipException">key-…: nothing has changed.</exception>
    public static P256Signer Rewrite(string directory, Passphrase? from, Passphrase? to)
    {
        var path = Path.Combine(directory, Name);
        using var loaded = Load(path, from);

        // A copy, because a warning about the old file does not apply to the new one.
        return Save(path, new(loaded.CopyKey()), to, replaces: true);
    }

    internal static P256Signer Load(string path, Passphrase? passphrase)
    {
        try
        {
            return KeyPem.Read(path, PrivateFile.Read(path, BytesMax), passphrase);
        }
        catch (FileExposedException e)
        {
            throw new GossipException(
                "key-exposed",
                $"{e.Message} If someone may have read the key, delete it, and give the node a new "
                + "identity with gossip key new.",
                e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GossipException(
                "key-unreadable",
                $"{path} cannot be read: {e.Message} Give this user permission to read it.",
                e);
        }
    }

    /// <summary>
    /// Reads the new PEM back before it replaces the old file. Disposes of a key that is not saved.
    /// </summary>
    private static P256Signer Save(
        string path, P256Signer keys, Passphrase? passphrase, bool replaces)
    {
        try
        {
            var pem = keys.ToPem(passphrase);
            KeyPem.Read(path, pem, passphrase).Dispose();
            PrivateFile.Write(path, pem, replaces);
            return keys;
        }
        catch (Exception e)
        {
            keys.Dispose();
            if (e is IOException or UnauthorizedAccessException)
            {
                throw new GossipException(
                    "key-unwritable",
                    $"{path} cannot be written: " + PrivateFile.Explain(
                        e,
                        $"Give this user permission to write to {Path.GetDirectoryName(path)}, or "
                        + "choose another data directory"),
                    e);
            }

            throw;
        }
    }
}
