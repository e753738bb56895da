using System.CommandLine;
using System.Text;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>
/// The help is short and has examples, and docs/reference/commands.md is made from it.
/// </summary>
[Row("F12")]
[Slow]
public sealed class HelpTests
{
    private const string Page = "docs/reference/commands.md";

    private static readonly Option[] ConnectionOptions =
    [
        .. Commands.Single(found => found.Path == "gossip status").Command.Options
            .Where(option => option.Name is "--api" or "--data" or "--token-file" or "--ca"
                or "--database" or "--database-file" or "--network"),
    ];

    private static IEnumerable<(string Path, Command Command)> Commands =>
        Below("gossip", GossipCommand.Create().Subcommands);

    [Fact]
    public async Task The_overview_fits_one_screen_and_has_a_line_for_every_command()
    {
        var (code, output, _) = await InProcess.RunAsync("--help");
        var lines = output.Split('\n');

        Assert.Equal(ExitCode.Done, code);
        Assert.InRange(output.Split([' ', '\n']).Count(word => word.Length > 0), 1, 450);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 100));
        Assert.All(GossipCommand.Create().Subcommands, command => Assert.Single(
            lines, line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)));
    }

    [Fact]
    public void Every_command_has_an_example_of_itself_that_parses() => Assert.All(
        Commands,
        found =>
        {
            var example = found.Command.Description!.Split(CommandHelp.ExampleHeading)[^1];
            Assert.StartsWith(found.Path, example, StringComparison.Ordinal);
            Assert.Empty(GossipCommand.Create().Parse(example["gossip ".Length..]).Errors);
        });

    [Fact]
    public async Task The_help_of_a_command_shows_its_own_example_only()
    {
        var (_, output, _) = await InProcess.RunAsync("store", "--help");
        Assert.Equal(2, output.Split("Example:").Length);
        Assert.Contains("Creates a data directory from", output, StringComparison.Ordinal);
    }

    /// <summary>GOSSIP_REWRITE=1 writes the page.</summary>
    [Fact]
    public void The_page_of_commands_lists_what_the_help_has()
    {
        if (Environment.GetEnvironmentVariable("GOSSIP_REWRITE") == "1")
        {
            File.WriteAllText(Path.Combine(SourceTree.Root, Page), Markdown());
        }

        Assert.Equal(Markdown(), SourceTree.Read(Page));
    }

    private static IEnumerable<(string Path, Command Command)> Below(
        string path, IEnumerable<Command> commands) =>
        commands.SelectMany(command => Below($"{path} {command.Name}", command.Subcommands)
            .Prepend(($"{path} {command.Name}", command)));

    /// <summary>Lists the commands that can be run. Only the help explains each option.</summary>
    private static string Markdown()
    {
        var shared = ConnectionOptions
            .Select(o => $"| `{o.Name} {o.HelpName}` | {Escaped(o.Description)} |");
        var page = new StringBuilder($"""
            # Commands

            <!-- HelpTests generates this page from the help of the commands. -->

            This page lists every command. `gossip COMMAND --help` explains its options and their
            defaults, and has an example. Every command accepts `--json`.

            {ExitCode.Explanation}

            ## Connection options

            Commands that use a running node or a shared database select it with these options.

            | Option | Meaning |
            |---|---|
            {string.Join('\n', shared)}

            """);
        foreach (var (title, commands) in GossipCommand.CreateGroups())
        {
            page.Append("\n## ").Append(title).Append("\n\n");
            foreach (var found in Below("gossip", commands).Where(c => c.Command.Action != null))
            {
                page.Append(LineOf(found.Path, found.Command)).Append('\n');
            }
        }

        return page.ToString();
    }

    private static string LineOf(string path, Command command)
    {
        var arguments = command.Arguments.Select(argument =>
            argument.Arity.MinimumNumberOfValues > 0 ? argument.Name : $"[{argument.Name}]");
        var usage = string.Join(' ', arguments.Prepend(path));
        var summary = Escaped(command.Description!.Split('\n')[0]);
        return $"- `{usage}`: {summary}";
    }

    private static string Escaped(string? text) => (text ?? "")
        .Replace("|", "\\|", StringComparison.Ordinal)
        .Replace("<", "\\<", StringComparison.Ordinal);
}
