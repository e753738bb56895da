using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage.Keys;
using Gossip.Host.Configuration;
using Gossip.Host.Output;

namespace Gossip.Host.Node;

/// <summary>The identity of a key, and what should be done about its file.</summary>
internal sealed record OpenedKey(Did Did, string? Warning);

/// <summary>Finds, creates and re-encrypts the key in a data directory.</summary>
internal static class NodeKey
{
    /// <summary>Reads the DID of the directory's key; null when there is no key.</summary>
    public static OpenedKey? Find(string directory, Passphrase? passphrase) =>
        File.Exists(Path.Combine(directory, KeyFile.Name))
            ? FindOrCreate(directory, passphrase)
            : null;

    public static OpenedKey FindOrCreate(string directory, Passphrase? passphrase) =>
        Try(() => KeyFile.LoadOrCreate(directory, passphrase));

    /// <summary>Re-encrypts the key with another passphrase; null: not encrypted.</summary>
    public static OpenedKey Rewrite(string directory, Passphrase? from, Passphrase? to) =>
        Try(() => KeyFile.Rewrite(directory, from, to));

    /// <summary>Reads the passphrase from the environment; null when there is none.</summary>
    public static Passphrase? PassphraseOfEnvironment() => Passphrase(null);

    /// <summary>Reads the passphrase from the file, else from the variable, else null.</summary>
    public static Passphrase? Passphrase(string? file)
    {
        try
        {
            return file is not null ? Actors.Keys.Passphrase.FromFile(file)
                : EnvironmentNames.Read(EnvironmentNames.Passphrase) is { } text
                    ? new(text)
                : null;
        }
        catch (GossipException e)
        {
            throw CommandException.Failed(e.Code, e.Message);
        }
    }

    private static OpenedKey Try(Func<P256Signer> open)
    {
        try
        {
            using var keys = open();
            return new(keys.Self, keys.Warning);
        }
        catch (GossipException e)
        {
            throw CommandException.Failed(e.Code, e.Message);
        }
    }
}
