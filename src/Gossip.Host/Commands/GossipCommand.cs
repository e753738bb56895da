using System.CommandLine;

namespace Gossip.Host.Commands;

/// <summary>The root command <c>gossip</c>, with all its subcommands.</summary>
internal static class GossipCommand
{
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
        if (parsed.Errors.Count > 0 && parsed.Action is not System.CommandLine.Help.HelpAction)
        {
            throw CommandException.Usage(
                $"{string.Join(" ", parsed.Errors.Select(error => error.Message))} "
                + $"See: gossip {Path(parsed.CommandResult.Command)}--help");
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
        var time = TimeProvider.System;
        return new(
            "A leaderless, signed, persistent topic log, replicated by gossip.\n\n"
            + ExitCode.Explanation)
        {
            CommandRun.Json,
            NodeCommand.Create(NodeRole.Seed, time),
            NodeCommand.Create(NodeRole.Member, time),
            PublishCommand.Create(time),
            TailCommand.Create(time),
            TopicsCommand.Create(),
            EraseCommand.Create(),
            EventsCommand.Create(time),
            KeyValueCommand.Create(time),
            ActorCommand.Create(),
            EntityCommand.Create(),
            SubscriptionCommand.Create(),
            TrustCommand.Create(),
            PeersCommand.Create(),
            StatusCommand.Create(),
            TopCommand.Create(time),
            LimitsCommand.Create(),
            SyncCommand.Create(),
            VerifyCommand.Create(time),
            StoreCommand.Create(time),
            TraceCommand.Create(),
            DiagnoseCommand.Create(time),
            ConfigCommand.CreateCheck(),
            ConfigCommand.Create(),
            DoctorCommand.Create(time),
            BugReportCommand.Create(),
            CompletionsCommand.Create(),
            KeyCommand.Create(),
            TokenCommand.Create(),
            DemoCommand.Create(time),
        };
    }

    private static string Path(Command command) =>
        command is RootCommand ? "" : $"{Path((Command)command.Parents.First())}{command.Name} ";
}
