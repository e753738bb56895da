using System.Collections.Immutable;
using Gossip.Actors.Platform.Telemetry;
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

    /// <summary>A comment, so that releases which share no revocations can read the file.</summary>
    private const string RevokedMark = "# revoked ";

    public string Path => path;

    private string Option => ShellCommand.Option("--tokens", path);

    /// <summary>Returns the hashes that <see cref="Remove"/> has left in a file's text.</summary>
    public static IEnumerable<byte[]> FindRevoked(string text) =>
        from line in text.Split('\n')
        where line.StartsWith(RevokedMark, StringComparison.Ordinal)
        let hash = AccessToken.ParseHash(line.TrimEnd().Split(' ')[^1])
        where hash is not null
        select hash;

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

    /// <summary>
    /// Replaces a token with a record of its revocation, which nodes pass on to their members. A
    /// missing line would not do, because a copy can be incomplete, and members' files can differ.
    /// </summary>
    /// <returns>False if the file has no token of this name.</returns>
    /// <exception cref="CommandException">tokens-unusable.</exception>
    public bool Remove(string name) =>
        Replace([name], token => [$"{RevokedMark}{name} {Convert.ToHexStringLower(token.Hash)}"]);

    /// <summary>Removes tokens from this file only, without revoking them elsewhere.</summary>
    /// <exception cref="CommandException">tokens-unusable.</exception>
    public void Discard(HashSet<string> names) => Replace(names, _ => []);

    public CommandException Unusable(string why) => CommandException.Failed("tokens-unusable",
        $"The token file {path} cannot be used: {why}"
        + (File.Exists(path)
            ? ""
            : $" If the path is right, create it with: gossip token create --scope read{Option}"));

    private static bool IsToken(string line) => line.Trim() is { Length: > 0 } text
        && text[0] != '#';

    private bool Replace(HashSet<string> names, Func<AccessToken, string[]> replacement)
    {
        var isThere = Read().Any(token => names.Contains(token.Name));
        if (isThere)
        {
            Write(string.Join('\n', Lines().SelectMany(line =>
                IsToken(line) && AccessToken.Parse(line) is { } token && names.Contains(token.Name)
                    ? replacement(token)
                    : [line])).TrimEnd());
        }

        return isThere;
    }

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
