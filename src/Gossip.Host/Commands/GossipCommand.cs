using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>The root command <c>gossip</c>, with all its subcommands.</summary>
internal static class GossipCommand
{
    public const string Summary =
        "Reliable publish/subscribe without a broker: signed topic logs, replicated by gossip.";

    public static Task<int> RunAsync(string[] args)
    {
        if (StandardStream.IsClosed(StandardStream.Error))
        {
            Console.SetError(TextWriter.Null);
        }

        return RunAsync(args, new Invocation(Terminal.Of));
    }

    public static async Task<int> RunAsync(string[] args, Invocation invocation)
    {
        var terminal = invocation.TerminalFor(args.Contains(CommandRun.Json.Name));
        try
        {
            var (parsed, ambiguousFlag) = CommandLineParser.Parse(args);
            var code = await RunAsync(parsed, invocation, terminal);
            return ambiguousFlag is null
                ? code
                : throw CommandException.Usage(
                    $"The command did not run, because '{ambiguousFlag}' asks for help. To pass it "
                    + "as a value, put -- before the arguments.");
        }
        catch (CommandException failure)
        {
            return terminal.Fail(failure);
        }
    }

    private static async Task<int> RunAsync(
        ParseResult parsed, Invocation invocation, Terminal terminal)
    {
        if (parsed.Action is HelpAction layout)
        {
            if (parsed.CommandResult.Command is RootCommand)
            {
                terminal.Print(Overview());
                return ExitCode.Done;
            }

            CommandHelp.Prepare(layout, parsed.CommandResult.Command);
        }
        else if (parsed.Errors.Count > 0 || UsageError.HasOptionAsFile(parsed))
        {
            throw UsageError.Of(parsed);
        }

        // Interrupt handles signals: the library would cut a stop off after two seconds.
        using var help = new StringWriter();
        invocation.ProcessTerminationTimeout = null;
        invocation.EnableDefaultExceptionHandler = false;
        invocation.Output = help;
        var code = await parsed.InvokeAsync(invocation);
        if (help.ToString().TrimEnd() is { Length: > 0 } text)
        {
            terminal.Print(text);
        }

        return code;
    }

    public static RootCommand Create()
    {
        var root = new RootCommand(Summary) { CommandRun.Json };
        foreach (var command in CreateGroups().SelectMany(group => group.Commands))
        {
            root.Add(command);
        }

        return root;
    }

    /// <summary>Creates all subcommands, in the groups in which the help lists them.</summary>
    public static (string Title, Command[] Commands)[] CreateGroups()
    {
        var time = TimeProvider.System;
        return
        [
            ("Run nodes",
            [
                NodeCommand.Create(NodeRole.Seed, time),
                NodeCommand.Create(NodeRole.Member, time),
                DemoCommand.Create(time),
            ]),
            ("Messages and topics",
            [
                PublishCommand.Create(time).RequireUtf8(),
                TailCommand.Create(time),
                WorkCommand.Create(time),
                RequestCommand.Create().RequireUtf8(),
                TopicsCommand.Create(),
                SubscriptionCommand.Create(),
                GroupCommand.Create(time),
                DelayedCommand.Create(),
                EraseCommand.Create(),
                LatestCommand.Create(time),
                KvCommand.Create(time),
                ActorCommand.Create(),
                EntityCliCommand.Create(),
            ]),
            ("Monitor",
            [
                StatusCommand.Create(),
                PeersCommand.Create(),
                TopCommand.Create(time),
                DashboardCommand.Create(time),
                EventsCommand.Create(time),
                LimitsCommand.Create(),
            ]),
            ("Troubleshoot",
            [
                FindCommand.Create(time),
                DoctorCommand.Create(time),
                DiagnoseCommand.Create(time),
                TraceCommand.Create(),
                CompareCommand.Create(),
                SyncCommand.Create(),
                VerifyCommand.Create(time),
                WithdrawnCommand.Create(),
                ClockCommand.Create(),
                BugReportCommand.Create(),
            ]),
            ("Administer",
            [
                ConfigCommand.CreateCheck(time),
                ConfigCommand.Create(),
                FleetCommand.Create(),
                StoreCommand.Create(time),
                KeyCommand.Create(),
                TokenCommand.Create(),
                TrustCommand.Create(),
                MqttCommand.Create(),
                CompletionsCommand.Create(),
                VersionCommand.Create(),
                HelpCommand.Create(),
            ]),
        ];
    }

    /// <summary>The help of <c>gossip</c> itself, which fits on one screen.</summary>
    private static string Overview()
    {
        var text = new StringBuilder($"{Summary}\n\nUsage: gossip COMMAND [options]\n");
        foreach (var (title, commands) in CreateGroups())
        {
            text.Append($"\n{title}:\n");
            foreach (var command in commands)
            {
                text.Append($"  {command.Name,-14}{CommandHelp.SummaryOf(command)}\n");
            }
        }

        return text.Append($"""

            Options:
              --json        {CommandRun.Json.Description}
              --version     Print the version.
              -h, --help    Show help, also for a command: gossip publish --help

            {ExitCode.Explanation}
            """).ToString();
    }
}
