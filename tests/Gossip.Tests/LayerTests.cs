using System.Text.RegularExpressions;
using Gossip.Actors.Protocol;

namespace Gossip.Tests;

/// <summary>
/// Compares the table in docs/architecture.md with what the folders of the library use. Constants
/// leave no trace in compiled code, so they do not count.
/// </summary>
public sealed partial class LayerTests
{
    private const string Page = "docs/architecture.md";
    private const string Library = "src/Gossip.Actors/";
    private const string Namespace = "Gossip.Actors";

    /// <summary>By full name, the folder of each type that the library's sources declare.</summary>
    private static readonly Dictionary<string, string> Folders = SourceTree.CSharp
        .Where(f => f.StartsWith(Library, StringComparison.Ordinal))
        .SelectMany(f => TypesIn(f).Select(type => (Type: type, Folder: FolderOfFile(f))))
        .OrderBy(t => t.Folder == "Obsolete") // A partial class belongs to its other folder.
        .DistinctBy(t => t.Type)
        .ToDictionary(t => t.Type, t => t.Folder);

    [Fact]
    public void Folders_use_each_other_as_the_page_says()
    {
        var drawn = Row().Matches(SourceTree.Read(Page))
            .SelectMany(row => Name().Matches(row.Groups["uses"].Value)
                .Select(used => (From: row.Groups["folder"].Value, To: used.Groups[1].Value)))
            .ToHashSet();
        var found = References.Of(typeof(IStateMachine).Assembly, Namespace)
            .Select(reference => (Reference: reference, Ends: reference.Split(" -> ")))
            .Select(r => (r.Reference, Use: (From: FolderOf(r.Ends[0]), To: FolderOf(r.Ends[1]))))
            .Where(r => r.Use.To.Length > 0 && r.Use.From != r.Use.To)
            .ToLookup(r => r.Use, r => r.Reference);

        string[] differences =
        [
            .. found.Where(use => !drawn.Contains(use.Key)).Select(use =>
                $"{use.Key.From} uses {use.Key.To}, which {Page} does not allow: {use.First()}"),
            .. drawn.Where(use => !found.Contains(use)).Select(use =>
                $"{use.From} does not use {use.To}, although {Page} says so"),
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
    }

    /// <summary>What status commands show may change without changing what the node does.</summary>
    [Fact]
    public void Only_reports_read_what_people_see() => Assert.Equal(
        [
            "AccessWarnings", "EntryInquiry", "EntrySearch", "GossipNode", "KeyRotationProcess",
            "LimitReport", "MissingEntrySearch", "NodeCore", "NodeReadModel", "PeerAdministration",
        ],
        References.Of(typeof(IStateMachine).Assembly, Namespace)
            .Select(reference => ReaderOfStatus().Match(reference).Groups[1].Value)
            .Where(reader => reader.Length > 0)
            .Distinct()
            .Order(StringComparer.Ordinal));

    /// <summary>Empty for what is not the library's own.</summary>
    private static string FolderOf(string member)
    {
        var names = member.Split('.', '+', '`');
        return member.StartsWith(Namespace + ".", StringComparison.Ordinal)
            ? Folders.GetValueOrDefault(string.Join('.', names.Take(4)))
                ?? Folders.GetValueOrDefault(string.Join('.', names.Take(3)))
                ?? names[2] // Made by the compiler of gossip.proto.
            : "";
    }

    private static string FolderOfFile(string file) =>
        file[Library.Length..].Split('/') is [var folder, _, ..] ? folder
        : Settings().IsMatch(file) ? "Options"
        : Namespace;

    private static IEnumerable<string> TypesIn(string file)
    {
        var text = SourceTree.Read(file);
        var ns = NamespaceLine().Match(text).Groups[1].Value;
        return SourceTree.TypesIn(text).Select(type => $"{ns}.{type}");
    }

    [GeneratedRegex(@"^\| `(?<folder>[\w.]+)` \|[^|]*\|(?<uses>.*)\|$", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"^Gossip\.Actors\.(?:Runtime\.)?(\w+).*> .*\.NodeReadModel\.(get_|Latest)")]
    private static partial Regex ReaderOfStatus();

    [GeneratedRegex(@"`([\w.]+)`")]
    private static partial Regex Name();

    /// <summary>They lie beside GossipNode, but every folder may need them.</summary>
    [GeneratedRegex(@"/(Gossip\w*Options|Compression|GossipException|LimitStatus)\.cs$")]
    private static partial Regex Settings();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();
}
