using System.Security.Cryptography;
using System.Text;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Writes an ACL file, and a password file in the cheapest of Mosquitto's formats.
/// </summary>
internal static class Passwords
{
    public const string User = "plant";
    public const string LimitedUser = "limited";

    /// <summary>The name that the limited user may not read.</summary>
    public const string HiddenName = "plant/0";

    public static byte[] Password => Encoding.UTF8.GetBytes("simulated");

    public static void WriteFile(string path)
    {
        var salt = new byte[12];
        var hash = SHA512.HashData([.. Password, .. salt]);
        var password = $"$6${Convert.ToBase64String(salt)}${Convert.ToBase64String(hash)}";
        PrivateFile.Write(path, $"{User}:{password}\n{LimitedUser}:{password}\n", replaces: true);
    }

    public static void WriteAclFile(string path)
    {
        var rules = $"""
            user {User}
            topic readwrite #
            user {LimitedUser}
            topic deny {HiddenName}
            topic deny {Drill.Prefix}/+/secret
            topic readwrite #

            """;
        PrivateFile.Write(path, rules, replaces: true);
    }
}
