using System.Security.Cryptography;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The secret that an operator gives to all members of a cluster, in a file that only its owner may
/// read. The library only reads it, because instances that each made one would stay apart.
/// </summary>
internal static class MemberSecret
{
    private const int GeneratedBytes = 32;
    private const int FileBytesMax = 1024;

    /// <summary>
    /// Creates the file unless it exists, and returns whether it did. Of several nodes that share a
    /// file and start together, exactly one creates it.
    /// </summary>
    /// <exception cref="GossipException">member-secret: the file cannot be written.</exception>
    public static bool CreateIfMissing(string? path)
    {
        if (path is null || File.Exists(path))
        {
            return false;
        }

#pragma warning disable RS0030 // A secret that is kept in a file must never come from a seed.
        var secret = Convert.ToBase64String(RandomNumberGenerator.GetBytes(GeneratedBytes));
#pragma warning restore RS0030
        try
        {
            return ExclusiveFile.TryCreate(path, secret + "\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GossipException(
                "member-secret",
                $"The member secret {path} does not exist, and cannot be created: {e.Message} Copy "
                + "the file from another cluster member, but never from a hub to a site.",
                e);
        }
    }

    /// <summary>Returns the secret that the settings give, as a value or in a file.</summary>
    /// <exception cref="GossipException">member-secret: the file cannot be used.</exception>
    public static byte[]? Of(GossipOptions options) => options.MemberSecret is { } text
        ? SecretText.TryDecode(text)
        : Read(options.MemberSecretFile);

    /// <returns>The secret; null without a path.</returns>
    /// <exception cref="GossipException">member-secret: the file cannot be used.</exception>
    public static byte[]? Read(string? path)
    {
        if (path is null)
        {
            return null;
        }

        try
        {
            return SecretText.TryDecode(SavedText.Decode(PrivateFile.ReadBytes(path, FileBytesMax)))
                ?? throw new FormatException($"It must be {SecretText.Form}.");
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            var file = Path.GetFullPath(path);
            throw new GossipException(
                "member-secret",
                $"The member secret {path} does not exist. Get the file from another cluster "
                + "member. A hub and its sites never share a secret, and a guest needs none: set "
                + "member-secret-file to none there. For a new cluster, create one "
                + "file for all its nodes, as the user that runs them: (umask 077; "
                + $"{ShellCommand.Format("mkdir -p", [Path.GetDirectoryName(file)!])}; "
                + $"{ShellCommand.Format("openssl rand -base64 32 >", [file])})",
                e);
        }
        catch (Exception e) when (e is FormatException or IOException
            or UnauthorizedAccessException)
        {
            throw new GossipException(
                "member-secret",
                $"The member secret in {path} cannot be used: {e.Message}"
                + (e is FormatException
                    ? " Copy the file from another cluster member. A hub and its sites never share "
                        + $"a secret. {SecretText.HowToCreate}"
                    : ""),
                e);
        }
    }
}
