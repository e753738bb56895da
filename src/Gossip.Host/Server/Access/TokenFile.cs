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
    /// <summary>Bytes of the largest file that is read; a line has some 150.</summary>
    private const int BytesMax = 256 * 1024;

    private const string Head =
        "# Who may use the API: name scope[,scope] sha256-of-the-token. See: gossip token --help\n";

    public string Path => path;

    private string Option => ShellCommand.Option("--tokens", path);

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public ImmutableArray<AccessToken> Read() => Parse(ReadText());

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public string ReadText() => Try(() => PrivateFile.Read(path, BytesMax));

    /// <exception cref="CommandException">tokens-unusable: with what to do.</exception>
    public ImmutableArray<AccessToken> Parse(string text)
    {
        var tokens = ImmutableArray.CreateBuilder<AccessToken>();
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (IsToken(line))
            {
                var token = AccessToken.Parse(line) ?? throw Unusable(
                    $"line {index + 1} is not a valid token. Expected name scope[,scope] "
                    + $"sha256-in-hex, with token scopes from {Scopes.Names}, and optionally "
                    + "topics=topic[,topic].");
                tokens.Add(tokens.All(known => known.Name != token.Name)
                    ? token
                    : throw Unusable($"line {index + 1} repeats the token name '{token.Name}'."));
            }
        }

        return tokens.DrainToImmutable();
    }

    /// <exception cref="CommandException">token-exists, tokens-unusable.</exception>
    public void Add(AccessToken token)
    {
        var isNew = !File.Exists(path);
        if (!isNew && Read().Any(known => known.Name == token.Name))
        {
            throw CommandException.Failed("token-exists",
                $"{path} already has a token '{token.Name}'. Choose another --name, or revoke it "
                + $"first: {ShellCommand.Format("gossip token revoke", [token.Name], Option)}");
        }

        Write(isNew ? Head + token : $"{string.Join('\n', Lines()).TrimEnd()}\n{token}");
    }

    /// <summary>Removes a token; false when the file has none of this name.</summary>
    /// <exception cref="CommandException">tokens-unusable.</exception>
    public bool Remove(string name)
    {
        var isThere = Read().Any(token => token.Name == name);
        if (isThere)
        {
            Write(string.Join('\n', Lines().Where(line =>
                !IsToken(line) || AccessToken.Parse(line)!.Name != name)).TrimEnd());
        }

        return isThere;
    }

    private static bool IsToken(string line) => line.Trim() is { Length: > 0 } text
        && text[0] != '#';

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

    private CommandException Unusable(string why) => CommandException.Failed("tokens-unusable",
        $"The token file {path} cannot be used: {why}"
        + (File.Exists(path) ? "" : $" Create it with: gossip token create{Option}"));
}
