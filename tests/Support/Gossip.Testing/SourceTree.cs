using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>Which files are the project's own?</summary>
internal static partial class SourceTree
{
    private static readonly string[] NotOurs =
        [".git", ".vs", ".idea", "artifacts", "TestResults", "BenchmarkDotNet.Artifacts"];

    public static string Root { get; } = FindRoot();

    /// <summary>The script .ci/release-programs selects the samples of the last release.</summary>
    public static string Samples =>
        Environment.GetEnvironmentVariable("SAMPLES_FOLDER") ?? Path.Combine(Root, "samples");

    public static IEnumerable<string> Folders => Below(new DirectoryInfo(Root));

    /// <summary>Paths from the root, with slashes, in order.</summary>
    public static IEnumerable<string> Files => Folders.Prepend(Root)
        .SelectMany(Directory.EnumerateFiles)
        .Select(f => Path.GetRelativePath(Root, f).Replace('\\', '/'))
        .Where(f => !NotOurs.Contains(f) && !f.EndsWith(".user", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal);

    public static IEnumerable<string> CSharp => Files.Where(f =>
        f.EndsWith(".cs", StringComparison.Ordinal)
        && (f.StartsWith("src/", StringComparison.Ordinal)
            || f.StartsWith("tests/", StringComparison.Ordinal)));

    public static string Read(string file) => File.ReadAllText(Path.Combine(Root, file));

    /// <summary>Removes indentation, so that a page's code can be found in a source file.</summary>
    public static string Unindented(string code) =>
        string.Join('\n', code.Split('\n').Select(line => line.Trim()));

    /// <summary>The types that a source text declares, without nested ones.</summary>
    public static IEnumerable<string> TypesIn(string text) =>
        TypeDeclaration().Matches(text).Select(m => m.Groups[1].Value);

    public static string NamespaceOf(string text) => NamespaceLine().Match(text).Groups[1].Value;

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    [GeneratedRegex(
        @"^(?:[a-z]+ )*(?:class|struct|interface|enum|record|delegate \S+) (\w+)",
        RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    private static IEnumerable<string> Below(DirectoryInfo folder) => folder.EnumerateDirectories()
        .Where(d => !NotOurs.Contains(d.Name) && d.LinkTarget is null)
        .SelectMany(d => Below(d).Prepend(d.FullName));

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "GossipActors.sln")))
        {
            folder = folder.Parent
                ?? throw new DirectoryNotFoundException("No GossipActors.sln above the tests.");
        }

        return folder.FullName;
    }
}
