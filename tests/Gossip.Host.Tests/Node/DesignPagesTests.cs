using System.Text.RegularExpressions;
using Gossip.Host.Tests.Mqtt;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>Runs the commands of two pages against the README's nodes, on free ports.</summary>
[Row("G46")]
[Slow]
public sealed partial class DesignPagesTests : IDisposable
{
    private static readonly string[] DocumentedPorts =
        ["7711", "7712", "7713", "7781", "7782", "7783"];

    private readonly Shell _shell = new();
    private readonly int[] _ports = Ports.Find(DocumentedPorts.Length);

    public void Dispose() => _shell.Dispose();

    [ShellFact("command -v curl")]
    public async Task The_commands_show_the_clocks_of_a_partition_and_each_idea_of_the_design()
    {
        await StartNodesAsync();
        await FollowCausalityPageAsync();
        await FollowDesignPageAsync();
    }

    private async Task StartNodesAsync()
    {
        Directory.CreateDirectory(Path.Combine(_shell.Folder, "hocon/three-nodes"));
        var files = SourceTree.Files.Where(f => f.StartsWith("hocon/", StringComparison.Ordinal));
        foreach (var file in files)
        {
            await File.WriteAllTextAsync(Path.Combine(_shell.Folder, file), Read(file));
        }

        // Of what a node prints, only the line "ready" may mix with the output of commands.
        _shell.Enter($$"""
            set -o pipefail
            program='{{AppContext.BaseDirectory}}gossip.dll'
            gossip() {
                case $1 in
                    seed | member) exec dotnet "$program" "$@" > >(grep --line-buffered ^ready) ;;
                    *) dotnet "$program" "$@" ;;
                esac
            }
            """);
        foreach (var command in LinesOf(Read("README.md").Split("<!-- ci: nodes -->")[1]).Take(3))
        {
            _shell.Enter(command);
            await _shell.ReadUntilAsync("ready");
        }
    }

    private async Task FollowCausalityPageAsync()
    {
        var lines = LinesOf(Read("docs/causality.md")).ToList();
        Assert.Contains(lines, line => line.EndsWith("# concurrent", StringComparison.Ordinal));
        foreach (var line in lines)
        {
            var output = await _shell.RunAsync(line);
            if (line.Split("# ") is [_, var expected])
            {
                Assert.Equal([expected], output);
            }
        }

        var unknown = await _shell.RunAsync("gossip compare news $pizza $soup || echo $?");
        Assert.Matches("^unknown: This node has no message .*\n1$", string.Join('\n', unknown));
    }

    private async Task FollowDesignPageAsync()
    {
        var page = Read("docs/design.md");
        foreach (var line in LinesOf(page))
        {
            await _shell.RunAsync(line);
        }

        var commands = CommandInTable().Matches(page).Select(match => match.Value).ToList();
        Assert.Equal(page.Split('\n').Count(IsIdea), commands.Count);
        foreach (var command in commands.Distinct())
        {
            // On a busy machine, a round with a peer can time out.
            Assert.NotEmpty(await _shell.RunAsync($"until {command}; do sleep 1; done"));
        }

        static bool IsIdea(string line) =>
            line.Split(" | ") is [not "| Their idea", _, _, _] && line.StartsWith('|');
    }

    private string Read(string file) => DocumentedPort().Replace(
        SourceTree.Read(file), port => $"{_ports[Array.IndexOf(DocumentedPorts, port.Value)]}");

    /// <summary>Returns the lines of the code blocks that name no language.</summary>
    private static IEnumerable<string> LinesOf(string page) => page.Split("```")
        .Where((block, index) => index % 2 == 1 && block.StartsWith('\n'))
        .SelectMany(block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    [GeneratedRegex(@"(?<=127\.0\.0\.1:)77[18][1-3]")]
    private static partial Regex DocumentedPort();

    [GeneratedRegex(@"(?<=\| `)(?:gossip|curl) [^`]+(?=` \|)")]
    private static partial Regex CommandInTable();
}
