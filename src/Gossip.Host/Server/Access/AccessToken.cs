using System.Security.Cryptography;
using System.Text;
using Gossip.Actors.Protocol;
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

    /// <summary>An earlier release refuses a line with this, and so does not ignore it.</summary>
    private const string TopicsPrefix = "topics=";

    /// <summary>The full names of the only topics that it may use; null for all topics.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    public static string Draw() =>
        Prefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(RandomBytes));

    public static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    /// <summary>Checks a name: letters, digits, <c>.</c>, <c>_</c> and <c>-</c>.</summary>
    public static bool IsName(string name) => name.Length is >= 1 and <= NameCharactersMax
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>
    /// Parses <c>name scope[,scope] sha256-in-hex [topics=topic[,topic]]</c>; null when malformed.
    /// </summary>
    public static AccessToken? Parse(string line)
    {
        var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        string[]? topics = null;
        if (words is [_, _, _, var last] && last.StartsWith(TopicsPrefix, StringComparison.Ordinal))
        {
            (topics, words) = (last[TopicsPrefix.Length..].Split(','), words[..^1]);
        }

        return words is [var name, var scopes, { Length: 2 * SHA256.HashSizeInBytes } hex]
            && IsName(name)
            && hex.All(char.IsAsciiHexDigit)
            && topics?.Any(topic => TopicName.Refusal(topic) is not null) != true
            && ScopeNames.Parse(scopes) is { } parsed
                ? new(name, parsed, Convert.FromHexString(hex)) { Topics = topics }
                : null;
    }

    public override string ToString() =>
        $"{Name} {ScopeNames.Show(Scopes)} {Convert.ToHexStringLower(Hash)}"
        + (Topics is null ? "" : $" {TopicsPrefix}{string.Join(',', Topics)}");
}
