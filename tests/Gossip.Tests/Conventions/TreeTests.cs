using System.Text.RegularExpressions;
using Gossip.Tests.Releases;

namespace Gossip.Tests;

/// <summary>Keeps the folders few enough that a listing shows the architecture.</summary>
public sealed partial class TreeTests
{
    private const string Library = "src/Gossip.Actors";

    [Theory]
    [InlineData(Library, 9)]
    [InlineData("tests", 12)]
    public void The_top_folders_are_few_and_have_all_source_files(string folder, int most)
    {
        var byNesting = Below(folder).Select(file => file.Split('/')).ToLookup(p => p.Length > 1);

        Assert.InRange(byNesting[true].DistinctBy(path => path[0]).Count(), 1, most);
        Assert.DoesNotContain(byNesting[false], path => Path.GetExtension(path[0]) == ".cs");
    }

    /// <summary>
    /// A public type keeps the namespace that applications import, and a stored one its full name.
    /// </summary>
    [Fact]
    public void An_internal_type_has_the_namespace_of_its_folder() => Assert.Empty(
        from file in Below(Library)
        where Path.GetExtension(file) == ".cs"
        let text = SourceTree.Read($"{Library}/{file}")
        let expected = $"Gossip.Actors.{file[..file.LastIndexOf('/')].Replace('/', '.')}"
        where InternalType().IsMatch(text) && SourceTree.NamespaceOf(text) != expected
        where !ReleaseTypeNameTests.Stored.Any(type =>
            type.Namespace == SourceTree.NamespaceOf(text)
            && SourceTree.TypesIn(text).SequenceEqual([type.Name]))
        select file);

    private static IEnumerable<string> Below(string folder) =>
        from file in SourceTree.Files
        where file.StartsWith($"{folder}/", StringComparison.Ordinal)
        select file[(folder.Length + 1)..];

    [GeneratedRegex("^internal ", RegexOptions.Multiline)]
    private static partial Regex InternalType();
}
