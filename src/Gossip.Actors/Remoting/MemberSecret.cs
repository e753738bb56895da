using System.Security.Cryptography;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Remoting;

/// <summary>
/// The secret that an operator gives to all members of a cluster, in a file that only its owner may
/// read. It is generated: the first node makes the file, and the operator copies it to the others.
/// </summary>
internal static class MemberSecret
{
    private const int GeneratedBytes = 32;
    private const int FileBytesMax = 1024;

    /// <returns>The secret; null without a file.</returns>
    /// <exception cref="GossipException">member-secret: the file cannot be used.</exception>
    public static byte[]? ReadOrCreate(string? path)
    {
        if (path is null)
        {
            return null;
        }

        try
        {
            if (!File.Exists(path))
            {
                var made = RandomNumberGenerator.GetBytes(GeneratedBytes);
                PrivateFile.Write(path, Convert.ToBase64String(made) + "\n", replaces: false);
                return made;
            }

            var secret = Convert.FromBase64String(PrivateFile.Read(path, FileBytesMax).Trim());
            return secret.Length >= Membership.SecretBytesMin
                ? secret
                : throw new FormatException(
                    $"It must have at least {Membership.SecretBytesMin} bytes, not "
                    + $"{secret.Length}.");
        }
        catch (Exception e) when (e is FormatException or IOException
            or UnauthorizedAccessException)
        {
            throw new GossipException(
                "member-secret",
                $"The cluster secret in {path} cannot be used: {e.Message} Copy the file from "
                + "another cluster member, or specify a file that does not exist to have a new "
                + "secret created.",
                e);
        }
    }
}
