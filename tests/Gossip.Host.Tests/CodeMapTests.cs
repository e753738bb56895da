using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests;

/// <summary>Compares the map of the code in CONTRIBUTING.md with the folders in src/.</summary>
public sealed partial class CodeMapTests
{
    /// <summary>The text about each project, by its path.</summary>
    private static readonly Dictionary<string, string> Maps = ProjectMap()
        .Matches(SourceTree.Read("CONTRIBUTING.md"))
        .ToDictionary(map => map.Groups[1].Value, map => map.Value);

    private static readonly string[] Folders =
    [
        .. SourceTree.CSharp.Where(file => file.StartsWith("src/", StringComparison.Ordinal))
            .Select(file => file[..(file.LastIndexOf('/') + 1)]).Distinct(),
    ];

    [Fact]
    public void Every_source_folder_is_on_a_map() => Assert.All(
        Folders, folder => Assert.True(IsMapped(folder), $"Add {folder} to CONTRIBUTING.md."));

    [Fact]
    public void Every_folder_that_has_a_row_exists() => Assert.All(
        from map in Maps
        from name in FolderInFirstColumn().Matches(map.Value)
        select map.Key + name.Groups[1].Value,
        named => Assert.Contains(Folders, f => f.StartsWith(named, StringComparison.Ordinal)));

    /// <summary>A subfolder can also be named in the row or in the README of its parent.</summary>
    private static bool IsMapped(string folder)
    {
        var names = folder.TrimEnd('/').Split('/');
        var project = $"src/{names[1]}/";
        var map = Maps.GetValueOrDefault(project, "");
        if (names.Length <= 3)
        {
            return Mentions(map, folder) || Mentions(map, $"{names[^1]}/");
        }

        var (parent, own) = ($"{string.Join('/', names[2..^1])}/", $"{names[^1]}/");
        var readme = Path.Combine(SourceTree.Root, project, parent, "README.md");
        return Mentions(map, parent + own)
            || map.Split('\n').Any(row => Mentions(row, parent) && Mentions(row, own))
            || (File.Exists(readme) && Mentions(File.ReadAllText(readme), own));
    }

    private static bool Mentions(string text, string folder) =>
        text.Contains($"`{folder}`", StringComparison.Ordinal);

    [GeneratedRegex(@"(?ms)^`(src/[\w.]+/)`.*?(?=^`src/|^## )")]
    private static partial Regex ProjectMap();

    [GeneratedRegex(@"(?m)(?<=^\|[^|\n]*)`([\w/]+/)`")]
    private static partial Regex FolderInFirstColumn();
}
