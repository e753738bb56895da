using System.Security.Cryptography;
using System.Text;
using Gossip.AspNetCore.Contracts;
using ScopeNames = Gossip.AspNetCore.Contracts.Scopes;

namespace Gossip.Host.Server;

/// <summary>
/// An API token as a node stores it: its name, its scopes and its hash. The token itself, 256
/// random bits, is known to its holder alone.
/// </summary>
internal sealed record AccessToken(string Name, Scope Scopes, byte[] Hash)
{
    /// <summary>Prefix of every token, by which a leaked token can be found.</summary>
    public const string Prefix = "gossip_";

    public const int NameCharactersMax = 64;

    private const int RandomBytes = 32;

    public static string Draw() =>
        Prefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(RandomBytes));

    public static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    /// <summary>Checks a name: letters, digits, <c>.</c>, <c>_</c> and <c>-</c>.</summary>
    public static bool IsName(string name) => name.Length is >= 1 and <= NameCharactersMax
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>Parses <c>name scope[,scope] sha256-in-hex</c>; null when malformed.</summary>
    public static AccessToken? Parse(string line)
    {
        var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words is [var name, var scopes, { Length: 2 * SHA256.HashSizeInBytes } hex]
            && IsName(name)
            && hex.All(char.IsAsciiHexDigit)
            && ScopeNames.Parse(scopes) is { } parsed
                ? new(name, parsed, Convert.FromHexString(hex))
                : null;
    }

    public override string ToString() =>
        $"{Name} {ScopeNames.Show(Scopes)} {Convert.ToHexStringLower(Hash)}";
}
