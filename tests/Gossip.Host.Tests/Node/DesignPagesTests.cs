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
        ["7711", "7712", "7713", "7714", "7781", "7782", "7783", "7784", "7785"];

    /// <summary>A pattern for the output of the commands that begin with each text.</summary>
    private static readonly (string Command, string Output)[] Evidence =
    [
        ("gossip trace", "clock {seed: 1}"), ("gossip compare", "^before$"),
        ("repair bloom", "news +bloom"), ("repair merkle", "news +merkle"),
        ("repair clock", "news +clock"), ("gossip topics create", "@did:key:"),
        ("gossip topics show", "\"floor\""), ("gossip trust", "0.8"), ("gossip peers", "member-2"),
        ("gossip verify", "news"), ("gossip limits", "connections"), ("gossip kv", "^1$"),
        ("gossip config", @"(?s)\A(?=.*partners)(?=.*quic)(?=.*page-bytes-max).*compression ="),
        ("gossip diagnose", "delivered"), ("gossip tail", "hello"),
        ("curl", "gossip_deltas_sent_total|isInMesh"), ("gossip store stats", "news"),
        ("gossip store backup", "seed.zip"),
        ("gossip check", "round-interval"), ("gossip events", "[0-9]"),
    ];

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
            await EnterAsync(command);
        }
    }

    /// <summary>Waits until a command has ended, or the node that it starts is ready.</summary>
    private Task<List<string>> EnterAsync(string command)
    {
        if (!command.EndsWith('&'))
        {
            return _shell.RunAsync(command);
        }

        _shell.Enter(command);
        return _shell.ReadUntilAsync("ready");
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
            await EnterAsync(line);
        }

        var commands = CommandInTable().Matches(page).Select(match => match.Value).ToList();
        Assert.Equal(page.Split('\n').Count(IsIdea), commands.Count);
        foreach (var command in commands.Distinct())
        {
            var expected = Evidence
                .Single(row => command.StartsWith(row.Command, StringComparison.Ordinal)).Output;
            var script = NeedsPeer().IsMatch(command)
                ? $"until out=$({command}) && grep -E '{expected}' <<< \"$out\"; do sleep 1; done"
                : $"out=$({command}); echo \"$out\"";
            Assert.Matches(expected, string.Join('\n', await _shell.RunAsync(script)));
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

    /// <summary>These are repeated, because a peer may still be connecting or busy.</summary>
    [GeneratedRegex("^(repair|gossip (verify|diagnose|peers))|lanes")]
    private static partial Regex NeedsPeer();

    [GeneratedRegex(@"(?<=127\.0\.0\.1:)77[18][1-5]")]
    private static partial Regex DocumentedPort();

    [GeneratedRegex(@"(?<=\| `)(?:gossip|curl|repair) [^`]+(?=` \|)")]
    private static partial Regex CommandInTable();
}
