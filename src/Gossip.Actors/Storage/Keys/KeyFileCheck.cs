namespace Gossip.Actors.Storage.Keys;

/// <summary>
/// Tells whether the key file still holds the key of the running node. The file itself may change:
/// an operator may encrypt it, and a secret may be mounted again.
/// </summary>
internal sealed class KeyFileCheck(string path, Did self, Passphrase? passphrase)
{
    private string? _version = VersionOf(path);
    private bool _isSame = true;

    /// <summary>Reads the key only after the file has changed, since decrypting is slow.</summary>
    public bool IsSame()
    {
        if (VersionOf(path) is var version && version != _version)
        {
            (_version, _isSame) = (version, version is not null && HoldsKey(null));
        }

        return _isSame;
    }

    private static string? VersionOf(string file) =>
        FileIdentity.Find(file) is { } found ? $"{found} {FileIdentity.ChangeOf(file)}" : null;

    private bool HoldsKey(Passphrase? tried)
    {
        try
        {
            using var key = KeyFile.Load(path, tried);
            return key.Self.Equals(self);
        }
        catch (GossipException e)
            when (e.Code == GossipErrorCodes.KeyLocked && passphrase is not null)
        {
            return HoldsKey(passphrase);
        }
        catch (GossipException e)
        {
            // A new passphrase or other permissions do not show that it is another key.
            return e.Code != GossipErrorCodes.KeyInvalid;
        }
    }
}
