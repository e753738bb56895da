using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Features.Fleets;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>A list in which each line has the name of a site and the DIDs of its nodes.</summary>
internal sealed partial class SiteFile
{
    /// <summary>A longer field is more likely a damaged DID than the title of a column.</summary>
    private const int TitleLengthMax = 30;

    private readonly ListFile _file;
    private readonly List<(int Number, FleetSite Site)> _lines;

    private SiteFile(ListFile file)
    {
        _file = file;
        _lines =
        [
            .. from row in file.Rows.SkipWhile(row => Heading().IsMatch(row.Text))
               let fields = row.Fields.OrderBy(LooksLikeDid).ToArray()
               select (row.Number, new FleetSite(fields[0], fields[1..])),
        ];
    }

    public IEnumerable<FleetSite> Sites => _lines.Select(line => line.Site);

    /// <summary>Says what to do if the hub refuses the request for its size.</summary>
    public string TooLarge =>
        $"{_file.Path} lists {Plural.Of(_lines.Count, "site")}, which is too much for one request. "
        + "Nothing was changed. Split the file into parts of up to 5,000 DIDs, and add each part.";

    /// <exception cref="CommandException">The file cannot be read, or has a bad line.</exception>
    public static SiteFile Read(string path, Terminal terminal)
    {
        var list = ListFile.Read(path);
        var file = new SiteFile(list);
        file.FindErrors();
        file.FindSkippedNodes();
        file.FindSimilarNames();
        list.Report(terminal, "the name of a site and its DIDs");
        return file._lines.Count > 0
            ? file
            : throw CommandException.Usage($"{path} lists no sites.");
    }

    /// <summary>Adds the line to a refusal by the hub, which names the node that it refuses.
    /// </summary>
    public string Locate(string refusal) => _lines
        .Where(line => line.Site.Nodes.Any(did => refusal.Contains(did, StringComparison.Ordinal)))
        .Select(line => _file.At(line.Number, refusal)).FirstOrDefault(refusal);

    private static bool LooksLikeDid(string field) =>
        field.StartsWith("did:", StringComparison.Ordinal);

    private static bool LooksLikeTitle(string field) =>
        field.Length <= TitleLengthMax && !LooksLikeDid(field);

    /// <summary>Reporting such a field as an invalid DID would blame the valid one beside it.
    /// </summary>
    private static string? FindSurplusField(FleetSite site) =>
        site.Nodes.Any(LooksLikeDid) && !site.Nodes.All(LooksLikeDid)
            ? "The line has a field that is neither the name nor a DID. Delete other columns, and "
                + "write the name without spaces."
            : null;

    /// <summary>Only known titles are skipped, so that a bad first line is still reported.
    /// </summary>
    [GeneratedRegex(
        @"^((site|name|node|did|key)s?[ _\d-]*){2,}$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Heading();

    private void FindErrors()
    {
        var check = new SiteListCheck();
        var isHeading = true;
        foreach (var (number, site) in _lines)
        {
            isHeading &= site.Nodes.Append(site.Name).All(LooksLikeTitle);
            var problem = isHeading
                ? "The line has no DID, and looks like a heading. If it is one, delete it or begin "
                    + "it with #."
                : FindSurplusField(site) ?? check.Add(site);
            if (problem is not null)
            {
                _file.AddError(number, problem);
            }
        }
    }

    private void FindSkippedNodes()
    {
        foreach (var line in _file.Lines.Where(line =>
            line.Comment.Any(word => LooksLikeDid(word.TrimStart('#')))))
        {
            _file.AddWarning(
                line.Number,
                "A DID is skipped, because # begins a comment. The name of a site cannot contain "
                + "that character.");
        }
    }

    private void FindSimilarNames()
    {
        foreach (var similar in
            _lines.GroupBy(line => line.Site.Name, StringComparer.OrdinalIgnoreCase))
        {
            var (firstNumber, first) = similar.First();
            foreach (var (number, site) in similar.Where(line => line.Site.Name != first.Name))
            {
                _file.AddWarning(
                    number,
                    $"'{site.Name}' differs only in case from '{first.Name}' in line "
                    + $"{firstNumber}. They are two separate sites.");
            }
        }
    }
}
