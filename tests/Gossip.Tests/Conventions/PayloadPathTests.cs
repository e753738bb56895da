using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>
/// Checks that docs/internals/payload-path.md names files that exist and belong together.
/// </summary>
public sealed partial class PayloadPathTests
{
    private const string Page = "docs/internals/payload-path.md";
    private const string Library = "src/Gossip.Actors/";

    private static readonly string[] Steps =
        [.. Step().Matches(SourceTree.Read(Page)).Select(m => Library + m.Groups[1].Value)];

    [Fact]
    public void No_file_is_listed_twice()
    {
        Assert.NotEmpty(Steps);
        Assert.Equal(Steps.Distinct(), Steps);
    }

    [Fact]
    public void Every_link_leads_somewhere() => Assert.All(
        Link().Matches(SourceTree.Read(Page)).Select(m => m.Groups[1].Value),
        link => Assert.True(
            Path.Exists(Path.Combine(SourceTree.Root, "docs/internals", link)), link));

    [Fact]
    public void Each_step_uses_or_is_used_by_one_before_it()
    {
        var texts = Steps.Select(SourceTree.Read).ToArray();
        Assert.All(Enumerable.Range(1, Steps.Length - 1), i => Assert.True(
            texts.Take(i).Any(before => Mentions(before, texts[i]) || Mentions(texts[i], before)),
            $"{Steps[i]} has nothing to do with the steps before it"));
    }

    private static bool Mentions(string text, string other) =>
        SourceTree.TypesIn(other).Any(type => Regex.IsMatch(text, $@"\b{type}\b"));

    [GeneratedRegex(@"\]\(([^)]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(
        @"^\d+\. \[[^]]+\]\(\.\./\.\./src/Gossip\.Actors/([^)]+)\)", RegexOptions.Multiline)]
    private static partial Regex Step();
}
