using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>Checks that the feature list and the tags on the tests agree.</summary>
public sealed partial class FeatureListTests
{
    private const string Page = "tests/features.md";

    private static readonly Match[] Rows = TableRow().Matches(SourceTree.Read(Page)).ToArray();

    /// <summary>Read from the sources, because tags are spread over several assemblies.</summary>
    private static readonly HashSet<string> Tags =
    [
        .. SourceTree.CSharp
            .Where(file => file.StartsWith("tests/", StringComparison.Ordinal))
            .SelectMany(file => Tag().Matches(SourceTree.Read(file)))
            .Select(IdOf),
    ];

    [Fact]
    public void Every_tag_names_exactly_one_row_of_the_list()
    {
        Assert.NotEmpty(Tags);
        Assert.All(Tags, tag => Assert.True(
            Rows.Count(row => IdOf(row) == tag) == 1, $"{Page} must have one row {tag}."));
    }

    [Fact]
    public void Every_row_has_a_tagged_test_or_names_the_script_that_checks_it()
    {
        Assert.NotEmpty(Rows);
        Assert.All(Rows.Where(row => !Tags.Contains(IdOf(row))), row => Assert.True(
            Script().Match(row.Value) is { Success: true } script
            && File.Exists(Path.Combine(SourceTree.Root, script.Groups["path"].Value)),
            $"No test has the tag {IdOf(row)}, and its row does not say \"Checked by `SCRIPT`\"."));
    }

    private static string IdOf(Match match) => match.Groups["id"].Value;

    [GeneratedRegex(@"^\| (?<id>[A-Z]\d+) \|.*$", RegexOptions.Multiline)]
    private static partial Regex TableRow();

    [GeneratedRegex("""^ *\[(?:Row\(|Trait\("Row", )"(?<id>[^"]*)"\)""", RegexOptions.Multiline)]
    private static partial Regex Tag();

    [GeneratedRegex("Checked by `(?<path>[^`]+)`")]
    private static partial Regex Script();
}
