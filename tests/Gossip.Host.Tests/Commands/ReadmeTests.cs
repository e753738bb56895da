using System.Text.RegularExpressions;
using Gossip.Host.Commands;
using Gossip.Host.Configuration;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks the commands and the links that README.md and the other pages show.</summary>
[Slow]
public sealed partial class ReadmeTests
{
    private static readonly string[] Starts =
        ["gossip ", "dotnet run --project src/Gossip.Host -- "];

    /// <summary>README.md, CONTRIBUTING.md, docs/, and the pages beside the sources.</summary>
    public static TheoryData<string> Pages =>
        [.. SourceTree.Files.Where(f => f.EndsWith(".md", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Pages))]
    [Row("F12")]
    public void Every_command_of_a_page_is_understood(string page) => Assert.All(
        Commands(SourceTree.Read(page)),
        c => Assert.Empty(GossipCommand.Create().Parse(c).Errors));

    [Fact]
    public void Commands_are_read_from_code_fences_without_comments_and_pipes() => Assert.Equal(
        ["status", "publish news", "peers"],
        Commands("""
            gossip outside
            ```
            gossip status   # a comment
            echo hello | gossip publish news
            dotnet run --project src/Gossip.Host -- peers
            ```
            """));

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_relative_link_of_a_page_leads_somewhere(string page) =>
        Assert.All(Links(SourceTree.Read(page)), link =>
        {
            var parts = link.Split('#');
            var folder = Path.GetDirectoryName(Path.Combine(SourceTree.Root, page))!;
            var target = parts[0].Length == 0
                ? Path.Combine(SourceTree.Root, page)
                : Path.GetFullPath(Path.Combine(folder, parts[0]));
            Assert.True(Path.Exists(target), $"{page}: {link} does not exist");
            if (parts.Length > 1)
            {
                Assert.Contains(parts[1], Anchors(File.ReadAllText(target)));
            }
        });

    [Fact]
    public void Every_page_that_a_source_or_a_script_names_exists()
    {
        string[] kinds =
            ["", ".cs", ".csproj", ".conf", ".json", ".proto", ".py", ".service", ".yaml"];
        var mentions = (
            from file in SourceTree.Files
            where kinds.Contains(Path.GetExtension(file))
            from page in ManualPage().Matches(SourceTree.Read(file))
            select (File: file, Page: page.Value)).ToArray();

        Assert.NotEmpty(mentions);
        Assert.All(mentions, mention => Assert.True(
            File.Exists(Path.Combine(SourceTree.Root, mention.Page)),
            $"{mention.File} names {mention.Page}, which does not exist."));
    }

    /// <summary>Lines of HOCON, which must be right, and keys that the text names.</summary>
    [Theory]
    [MemberData(nameof(Pages))]
    [Row("F12")]
    public void Every_setting_of_a_page_exists(string page)
    {
        var text = SourceTree.Read(page);
        var file = Path.GetTempFileName();
        File.WriteAllLines(file, Hocon().Matches(text).Select(match => match.Value));
        Assert.Empty(ConfigurationLayers
            .Read(NodeRole.Seed, file, new Dictionary<string, string>(), []).Errors);
        File.Delete(file);

        var sections = Schema.ByPath.Keys.Select(key => key.Split('.')[1]).ToHashSet();
        Assert.All(
            Key().Matches(text).Select(match => match.Groups[1].Value)
                .Where(key => sections.Contains(key.Split('.')[0])
                    && key != new MqttSettings().ClientsTopic
                    && !key.EndsWith(".db", StringComparison.Ordinal)),
            key => Assert.Contains(Schema.ByPath.Keys, known => known == $"gossip.{key}"
                || known.StartsWith($"gossip.{key}.", StringComparison.Ordinal)));
    }

    /// <summary>Those of the table of what most people set.</summary>
    [Fact]
    [Row("F12")]
    public void Every_setting_of_the_configuration_page_is_one()
    {
        var rows = SourceTree.Read("docs/reference/settings.md").Split("| Setting |")[1]
            .Split('\n').Where(line => line.StartsWith("| `", StringComparison.Ordinal));
        var keys = rows.SelectMany(row => Key().Matches(row.Split('|')[1]))
            .Select(match => match.Groups[1].Value).ToArray();
        Assert.NotEmpty(keys);
        Assert.All(keys, key => Assert.Contains(Schema.ByPath.Keys, known =>
            known == $"gossip.{key}"
            || known.StartsWith($"gossip.{key}.", StringComparison.Ordinal)));
    }

    /// <summary>Inside code fences: what follows the program's name, without comments.</summary>
    private static IEnumerable<string> Commands(string page) =>
        from block in page.Split("```").Where((_, i) => i % 2 == 1)
        from line in block.Split('\n')
        from part in line.Split('#')[0].Split(["|", " &"], StringSplitOptions.None)
        let command = part.Trim()
        from start in Starts
        where command.StartsWith(start, StringComparison.Ordinal)
        select command[start.Length..].Trim();

    private static IEnumerable<string> Links(string page) =>
        from text in page.Split("```").Where((_, i) => i % 2 == 0)
        from link in Link().Matches(text)
        let target = link.Groups[1].Value
        where !target.Contains("://", StringComparison.Ordinal)
        select target;

    /// <summary>Headings as GitHub turns them into anchors.</summary>
    private static IEnumerable<string> Anchors(string page) =>
        from text in page.Split("```").Where((_, i) => i % 2 == 0)
        from line in text.Split('\n')
        where line.StartsWith('#')
        select NotInAnchor().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "")
            .Replace(' ', '-');

    [GeneratedRegex("docs/[a-z0-9./-]+[.]md")]
    private static partial Regex ManualPage();

    [GeneratedRegex(@"(?m)^gossip[.][^\n]*(= \[\n(  .*\n)*\]|[={][^\n]*)")]
    private static partial Regex Hocon();

    [GeneratedRegex("`(?:gossip[.])?([a-z-]+(?:[.][a-z-]+)*)`")]
    private static partial Regex Key();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\p{L}\p{N}\-_ ]")]
    private static partial Regex NotInAnchor();
}
