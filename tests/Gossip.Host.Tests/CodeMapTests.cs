using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests;

/// <summary>Compares the maps of the code with its folders.</summary>
public sealed partial class CodeMapTests
{
    private const string Library = "src/Gossip.Actors";

    /// <param name="page">The page with the map.</param>
    /// <param name="parent">The folder whose subfolders the map lists.</param>
    /// <param name="prefix">What precedes each of their names in the first column.</param>
    [Theory]
    [InlineData("CONTRIBUTING.md", "src", "`src/")]
    [InlineData("CONTRIBUTING.md", Library, "– `")]
    [InlineData($"{Library}/Features/README.md", $"{Library}/Features", "`")]
    [InlineData($"{Library}/Protocol/README.md", $"{Library}/Protocol", "`")]
    [InlineData("docs/internals/testing.md", "tests", "`")]
    public void A_map_has_a_row_for_each_folder_and_no_other(
        string page, string parent, string prefix)
    {
        var folders =
            from file in SourceTree.Files
            where file.StartsWith($"{parent}/", StringComparison.Ordinal)
            let names = file[(parent.Length + 1)..].Split('/')
            where names.Length > 1
            select names[0];
        var mapped =
            from column in FirstColumn().Matches(SourceTree.Read(page))
            from name in Regex.Matches(column.Value, $@"{prefix}([\w.]+)/`")
            select name.Groups[1].Value;

        Assert.Equal(folders.Distinct().Order(), mapped.Order());
    }

    [GeneratedRegex(@"(?m)^\|[^|\n]*")]
    private static partial Regex FirstColumn();
}
