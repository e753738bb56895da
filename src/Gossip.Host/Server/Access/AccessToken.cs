using System.Security.Cryptography;
using System.Text;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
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

    private const string TopicsList = "topics";

    /// <summary>The full names of the only topics that it may use; null for all topics.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    /// <summary>The rights of a token with the scope mqtt; null for other tokens.</summary>
    public MqttFilters? Mqtt { get; init; }

    public static string Draw() =>
        Prefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(RandomBytes));

    public static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    public static byte[]? ParseHash(string hex) =>
        hex.Length == 2 * SHA256.HashSizeInBytes && hex.All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(hex)
            : null;

    /// <summary>Checks a name: letters, digits, <c>.</c>, <c>_</c> and <c>-</c>.</summary>
    public static bool IsName(string name) => name.Length is >= 1 and <= NameCharactersMax
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>Says what is wrong with a name from this source; null if nothing is.</summary>
    public static string? RefusalOfName(string name, string source) => IsName(name)
        ? null
        : $"{source} must have 1 to {NameCharactersMax} letters, digits, '.', '_' or '-', not "
            + $"'{name}'.";

    /// <summary>
    /// Parses <c>name scope[,scope] sha256-in-hex</c>, followed by lists such as
    /// <c>topics=topic[,topic]</c>; null when malformed. An unknown scope or list is malformed, so
    /// that no release ignores a restriction that a later one wrote.
    /// </summary>
    public static AccessToken? Parse(string line)
    {
        var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words is not [var name, var scopeNames, var hex, .. var rest]
            || !IsName(name)
            || ParseHash(hex) is not { } hash
            || ScopeNames.Parse(scopeNames) is not { } scopes
            || ParseLists(rest) is not { } lists)
        {
            return null;
        }

        lists.Remove(TopicsList, out var topics);
        var mqtt = scopes.HasFlag(Scope.Mqtt) ? MqttFilters.FromLists(RemoveFilters) : null;
        return lists.Count == 0
            && topics?.Any(topic => TopicName.Refusal(topic) is not null) != true
            && mqtt?.FindInvalid() is null
                ? new(name, scopes, hash) { Topics = topics, Mqtt = mqtt }
                : null;

        string[] RemoveFilters(string list) => lists.Remove(list, out var filters)
            ? Array.ConvertAll(filters, Uri.UnescapeDataString)
            : [];
    }

    /// <summary>Returns the MQTT filters as they are written in the token file.</summary>
    public string FormatFilters() => string.Join(' ', (Mqtt?.ToLists() ?? [])
        .Select(list => $"{list.Name}={string.Join(',', list.Filters.Select(Escape))}"));

    public override string ToString() =>
        $"{Name} {ScopeNames.Show(Scopes)} {Convert.ToHexStringLower(Hash)}"
        + (Topics is null ? "" : $" {TopicsList}={string.Join(',', Topics)}")
        + $" {FormatFilters()}".TrimEnd();

    private static Dictionary<string, string[]>? ParseLists(string[] words)
    {
        var lists = new Dictionary<string, string[]>(StringComparer.Ordinal);
        foreach (var word in words)
        {
            if (word.Split('=', 2) is not [var name, var elements]
                || !lists.TryAdd(name, elements.Split(',')))
            {
                return null;
            }
        }

        return lists;
    }

    /// <summary>Percent-encodes the characters that would end a filter or its line.</summary>
    private static string Escape(string filter) => string.Concat(filter.Select(c =>
        c is '%' or ',' || char.IsWhiteSpace(c) || char.IsControl(c)
            ? Uri.EscapeDataString($"{c}")
            : $"{c}"));
}
