using System.Security.Cryptography;
using System.Text;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Writes a password file in the cheapest of Mosquitto's formats.</summary>
internal static class Passwords
{
    public const string User = "plant";

    public static byte[] Password => Encoding.UTF8.GetBytes("simulated");

    public static void WriteFile(string path)
    {
        var salt = new byte[12];
        var hash = SHA512.HashData([.. Password, .. salt]);
        var line = $"{User}:$6${Convert.ToBase64String(salt)}${Convert.ToBase64String(hash)}\n";
        PrivateFile.Write(path, line, replaces: true);
    }
}
