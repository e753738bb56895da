using System.Reflection;
using System.Text.RegularExpressions;
using Gossip.AspNetCore.Api;
using Gossip.Host.Commands;
using Gossip.Tests;

namespace Gossip.Host.Tests;

/// <summary>
/// Checks the folders of the command and of Gossip.AspNetCore against the layers in the
/// architecture page. Constants leave no trace in compiled code, so they do not count.
/// </summary>
[Slow]
public sealed partial class HostLayerTests
{
    private const string Page = "docs/internals/architecture.md";

    private static readonly string[] Command = ReadLayers("Gossip.Host");
    private static readonly string[] Package = ReadLayers("Gossip.AspNetCore");

    [Fact]
    public void The_folders_of_the_command_use_only_lower_ones() =>
        AssertNone(UpwardUses(typeof(GossipCommand).Assembly, "Gossip.Host", Command));

    [Fact]
    public void The_folders_of_the_package_use_only_lower_ones() =>
        AssertNone(UpwardUses(typeof(NodeApi).Assembly, "Gossip.AspNetCore", Package));

    [Fact]
    public void An_upward_use_is_found() => Assert.Contains(
        UpwardUses(typeof(NodeApi).Assembly, "Gossip.AspNetCore", [.. Enumerable.Reverse(Package)]),
        use => use.StartsWith("Api/Routes uses Contracts: ", StringComparison.Ordinal));

    /// <summary>Returns the indented lines below the project's path.</summary>
    private static string[] ReadLayers(string project) =>
    [
        .. SourceTree.Read(Page).Split('\n').SkipWhile(line => line != $"src/{project}").Skip(1)
            .TakeWhile(line => line.StartsWith(' ')).Select(line => line.Trim()),
    ];

    private static void AssertNone(string[] uses) =>
        Assert.True(uses.Length == 0, string.Join('\n', uses));

    private static string[] UpwardUses(Assembly assembly, string project, string[] layers)
    {
        var root = $"src/{project}/";
        var ranks = layers
            .SelectMany((layer, rank) => layer.Split("  ").Select(folder => (folder, rank)))
            .ToDictionary();
        var folders = (
            from file in SourceTree.CSharp
            where file.StartsWith(root, StringComparison.Ordinal)
            let text = SourceTree.Read(file)
            let folder = Path.GetDirectoryName(file[root.Length..])!.Replace('\\', '/')
            from type in SourceTree.TypesIn(text)
            select ($"{NamespaceLine().Match(text).Groups[1].Value}.{type}",
                folder is "" ? "(root)" : folder)).Distinct().ToDictionary();
        Assert.Equal(
            folders.Values.Distinct().Order(StringComparer.Ordinal),
            ranks.Keys.Order(StringComparer.Ordinal));

        return
        [
            .. from reference in References.Of(assembly, project)
               let ends = Array.ConvertAll(reference.Split(" -> "), FolderOf)
               where ends is [not null, not null] && ends[0] != ends[1]
                   && ranks[ends[1]!] <= ranks[ends[0]!]
               group reference by $"{ends[0]} uses {ends[1]}" into uses
               select $"{uses.Key}: {uses.First()}",
        ];

        string? FolderOf(string member)
        {
            var names = member.Split('.', '+', '`');
            return Enumerable.Range(1, names.Length)
                .Select(count => folders.GetValueOrDefault(string.Join('.', names[..count])))
                .FirstOrDefault(folder => folder is not null);
        }
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();
}
