using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests;

/// <summary>Checks the pages that a package feed shows. ReadmeTests checks the commands.</summary>
public sealed partial class PackageReadmeTests
{
    public static TheoryData<string> Packages =>
    [
        .. new DirectoryInfo(Path.Combine(SourceTree.Root, "src")).GetDirectories("Gossip.*")
            .Select(folder => folder.Name),
    ];

    [Theory]
    [MemberData(nameof(Packages))]
    public void A_package_has_its_own_page_without_relative_links_or_pictures(string package)
    {
        var readme = SourceTree.Read($"src/{package}/README.md");

        Assert.StartsWith($"# {package}\n", readme, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\]\((?!https://)|!\[|<img", readme);
    }

    /// <summary>SamplesTests and .ci/package check that the code of those pages compiles.</summary>
    [Theory]
    [MemberData(nameof(Packages))]
    public void Its_code_is_from_the_main_README_or_from_a_guide_that_it_names(string package)
    {
        var readme = SourceTree.Read($"src/{package}/README.md");
        var pages = Guide().Matches(readme).Select(guide => guide.Value).Append("README.md");
        var manual = string.Concat(pages.Select(SourceTree.Read));

        Assert.All(
            CodeBlock().Matches(readme),
            block => Assert.Contains(block.Groups[1].Value, manual, StringComparison.Ordinal));
    }

    [GeneratedRegex("docs/[^`]+")]
    private static partial Regex Guide();

    [GeneratedRegex("```csharp(\n.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
