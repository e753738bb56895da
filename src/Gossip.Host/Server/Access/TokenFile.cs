using System.Collections.Immutable;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Server;

/// <summary>
/// File of the API's tokens, one a line. Only its owner may access it: it holds just hashes, but
/// adding a line grants access to the API.
/// </summary>
internal sealed class TokenFile(string path)
{
    public const string DefaultPath = "./gossip-data/api.tokens";

    /// <summary>Bytes of the largest file: 20,000 tokens with 700 bytes of filters each.</summary>
    public const int BytesMax = 16 * 1024 * 1024;

    private const string Head =
        "# Who may use the API: name scope[,scope] sha256-of-the-token. See: gossip token --help\n";

    public string Path => path;

    private string Option => ShellCommand.Option("--tokens", path);

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public ImmutableArray<AccessToken> Read() => Parse(ReadText());

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public ImmutableArray<AccessToken> Parse(string text)
    {
        var tokens = ImmutableArray.CreateBuilder<AccessToken>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (IsToken(line))
            {
                var token = AccessToken.Parse(line) ?? throw Unusable(
                    $"line {index + 1} is not a valid token. Expected UTF-8 text with name "
                    + $"scope[,scope] sha256-in-hex, with token scopes from {Scopes.Names}, and "
                    + "optionally topics=topic[,topic] and lists such as "
                    + "mqtt-publish=filter[,filter].");
                tokens.Add(names.Add(token.Name)
                    ? token
                    : throw Unusable($"line {index + 1} repeats the token name '{token.Name}'."));
            }
        }

        return tokens.DrainToImmutable();
    }

    /// <inheritdoc cref="AddAll"/>
    public void Add(AccessToken token) => AddAll([token]);

    /// <exception cref="CommandException">token-exists, tokens-unusable.</exception>
    public void AddAll(IReadOnlyList<AccessToken> tokens)
    {
        var isNew = !File.Exists(path);
        var names = (isNew ? [] : Read()).Select(known => known.Name).ToHashSet();
        if (tokens.FirstOrDefault(added => !names.Add(added.Name)) is { } token)
        {
            throw CommandException.Failed("token-exists",
                $"{path} already has a token '{token.Name}'. Choose another --name, or revoke it "
                + $"first: {ShellCommand.Format("gossip token revoke", [token.Name], Option)}");
        }

        var lines = string.Join('\n', tokens);
        Write(isNew ? Head + lines : $"{string.Join('\n', Lines()).TrimEnd()}\n{lines}");
    }

    /// <summary>Removes a token; false when the file has none of this name.</summary>
    /// <exception cref="CommandException">tokens-unusable.</exception>
    public bool Remove(string name) => RemoveAll([name]);

    /// <summary>Removes tokens; false when the file has none of these names.</summary>
    /// <exception cref="CommandException">tokens-unusable.</exception>
    public bool RemoveAll(HashSet<string> names)
    {
        var isThere = Read().Any(token => names.Contains(token.Name));
        if (isThere)
        {
            Write(string.Join('\n', Lines().Where(line =>
                !IsToken(line) || !names.Contains(AccessToken.Parse(line)!.Name))).TrimEnd());
        }

        return isThere;
    }

    public CommandException Unusable(string why) => CommandException.Failed("tokens-unusable",
        $"The token file {path} cannot be used: {why}"
        + (File.Exists(path) ? "" : $" Create it with: gossip token create{Option}"));

    private static bool IsToken(string line) => line.Trim() is { Length: > 0 } text
        && text[0] != '#';

    private string ReadText() => Try(() => PrivateFile.Read(path, BytesMax));

    private string[] Lines() => ReadText().Split('\n');

    private void Write(string text) => Try(() =>
    {
        // A node would refuse the whole file, and with it every token.
        if (System.Text.Encoding.UTF8.GetByteCount(text) >= BytesMax)
        {
            throw new IOException($"it would have more than {BytesMax} bytes.");
        }

        PrivateFile.Write(ResolveLink(), text + "\n", replaces: true);
        return "";
    });

    /// <summary>
    /// Replacing a link would leave a revoked token in its target, which a node may read. A target
    /// without tokens can be any file, so it is never written.
    /// </summary>
    private string ResolveLink() =>
        new FileInfo(path) is { LinkTarget: not null } link && !Read().IsEmpty
            ? link.ResolveLinkTarget(returnFinalTarget: true)!.FullName
            : path;

    private string Try(Func<string> act)
    {
        try
        {
            return act();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(e.Message);
        }
    }
}
