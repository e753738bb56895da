using System.Text.RegularExpressions;
using Gossip.Host.Output;
using Gossip.Host.Server;

namespace Gossip.Host.Commands;

/// <summary>A list in which each line has the name of a token.</summary>
internal static partial class TokenNameFile
{
    /// <summary>Returns the names that have no token yet, so that a list can grow.</summary>
    /// <param name="path">The list.</param>
    /// <param name="rights">What the token of each name must allow.</param>
    /// <param name="tokens">The tokens that exist.</param>
    /// <param name="terminal">Gets the warnings.</param>
    /// <exception cref="CommandException">usage, token-exists, tokens-unusable.</exception>
    public static List<string> ReadNew(
        string path, AccessToken rights, TokenFile tokens, Terminal terminal)
    {
        var file = ListFile.Read(path);
        var lines = FindNames(file);
        file.Report(terminal, "one name");
        if (lines.Count == 0)
        {
            throw CommandException.Usage($"{path} has no names.");
        }

        var known = (File.Exists(tokens.Path) ? tokens.Read() : [])
            .Where(token => lines.ContainsKey(token.Name)).ToList();
        if (known.Find(token => !HasRights(token, rights)) is { } other)
        {
            throw CommandException.Failed("token-exists", file.At(
                lines[other.Name],
                $"{tokens.Path} already has a token '{other.Name}' with other rights. Nothing was "
                + "changed. Revoke that token, or delete the line."));
        }

        if (known.Count == lines.Count)
        {
            throw CommandException.Failed("token-exists",
                $"Every name in {path} already has a token in {tokens.Path}. To replace a token, "
                + "revoke it first.");
        }

        if (known.Count > 0)
        {
            terminal.Note($"kept {Plural.Of(known.Count, "existing token")}");
        }

        return [.. lines.Keys.Except(known.Select(token => token.Name))];
    }

    /// <summary>Returns each name with its first line, in the order of the file.</summary>
    private static OrderedDictionary<string, int> FindNames(ListFile file)
    {
        var lines = new OrderedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var (index, row) in file.Rows.Index())
        {
            var name = row.Text;
            if (index == 0 && Heading().IsMatch(name))
            {
                file.AddWarning(row.Number, $"'{name}' is skipped as a heading.");
            }
            else if (AccessToken.RefusalOfName(name, "A name") is { } refusal)
            {
                file.AddError(row.Number, refusal);
            }
            else if (!lines.TryAdd(name, row.Number))
            {
                file.AddWarning(
                    row.Number, $"'{name}' is also in line {lines[name]}, and gets one token.");
            }
            else if (index == 0 && PossibleHeading().IsMatch(name))
            {
                file.AddWarning(
                    row.Number, $"'{name}' gets a token. If it is a heading, revoke that token.");
            }
        }

        return lines;
    }

    private static bool HasRights(AccessToken token, AccessToken rights) =>
        $"{rights with { Name = token.Name, Hash = token.Hash }}" == $"{token}";

    [GeneratedRegex(
        "^((token|device|client|user)[ _-]?)?names?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Heading();

    /// <summary>Such a word is not skipped, because a client may really have this name.</summary>
    [GeneratedRegex(
        "^((token|device|client|user|sensor)s?[_-]?)?(ids?)?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex PossibleHeading();
}
