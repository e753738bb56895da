using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>
/// A file in which each line has the name of a site and the DIDs of its nodes. Neither can contain
/// a separator or a quote, so the same rule reads typed lists and the exports of spreadsheets.
/// </summary>
internal sealed partial class SiteFile
{
    /// <summary>A file of another kind has an error in every line.</summary>
    private const int ErrorsShownMax = 20;

    private readonly string _path;
    private readonly List<(int Number, FleetSite Site)> _lines;

    private SiteFile(string path, string text)
    {
        _path = path;
        var rows = text.ReplaceLineEndings("\n").Split('\n')
            .Select((line, index) => (Number: index + 1, Fields: FieldsOf(line)))
            .Where(row => row.Fields.Length > 0)
            .SkipWhile(row => Heading().IsMatch(string.Join(' ', row.Fields)));
        _lines = [.. rows.Select(r => (r.Number, new FleetSite(r.Fields[0], r.Fields[1..])))];
    }

    public IEnumerable<FleetSite> Sites => _lines.Select(line => line.Site);

    /// <exception cref="CommandException">The file cannot be read, or has a bad line.</exception>
    public static SiteFile Read(string path)
    {
        var bytes = CommandException.Reading(() => File.ReadAllBytes(path));
        var file = new SiteFile(path, SavedText.Decode(bytes, isStrict: false));
        file.ThrowIfInvalid();
        return file;
    }

    /// <summary>Adds the line to a refusal by the hub, which names the node that it refuses.
    /// </summary>
    public string Locate(string refusal) => _lines
        .Where(line => line.Site.Nodes.Any(did => refusal.Contains(did, StringComparison.Ordinal)))
        .Select(line => At(line.Number, refusal)).FirstOrDefault(refusal);

    /// <summary>Returns the name first, whichever column it is in.</summary>
    private static string[] FieldsOf(string line) =>
    [
        .. Field().Matches(line).Select(field => field.Value).TakeWhile(text => text[0] != '#')
            .OrderBy(LooksLikeDid),
    ];

    private static bool LooksLikeDid(string field) =>
        field.StartsWith("did:", StringComparison.Ordinal);

    /// <summary>Reporting such a field as an invalid DID would blame the valid one beside it.
    /// </summary>
    private static string? FindSurplusField(FleetSite site) =>
        site.Nodes.Any(LooksLikeDid) && !site.Nodes.All(LooksLikeDid)
            ? "The line has a field that is neither the name nor a DID. Delete other columns, and "
                + "write the name without spaces."
            : null;

    [GeneratedRegex("""[^\s,;|"'“”‘’]+""")]
    private static partial Regex Field();

    /// <summary>Only known titles are skipped, so that a bad first line is still reported.
    /// </summary>
    [GeneratedRegex(
        @"^(sep=|((site|name|node|did|key)s?[ _\d-]*){2,})$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Heading();

    private string At(int line, string problem) => $"{_path}, line {line}: {problem}";

    private void ThrowIfInvalid()
    {
        var check = new SiteListCheck();
        List<string> errors = _lines.Count == 0 ? [$"{_path} lists no sites."] : [];
        foreach (var (number, site) in _lines)
        {
            if ((FindSurplusField(site) ?? check.Add(site)) is { } problem)
            {
                errors.Add(At(number, problem));
            }
        }

        if (errors.Count > 0)
        {
            throw CommandException.Usage(
                string.Join('\n', errors.Take(ErrorsShownMax))
                + $"\nNothing was changed, because of {Plural.Of(errors.Count, "error")}. Each "
                + "line must have the name of a site and its DIDs only, or begin with #.");
        }
    }
}
