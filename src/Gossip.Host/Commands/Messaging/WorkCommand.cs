using System.CommandLine;
using Gossip.Host.Client;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip work</c>: runs a program for each message of a consumer group.</summary>
internal static class WorkCommand
{
    public static Command Create(TimeProvider time)
    {
        var topic = Argument("TOPIC", TailCommand.TopicHelp);
        var program = new Argument<string[]>("COMMAND")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "The program and its arguments, after --. No shell interprets them.",
        };
        var group = Option<string>("--group", "GROUP",
            "The consumer group. --from, --last and --since apply only if it is new.");
        group.Required = true;
        var count = Option<long?>("--count", "N", "Exit after this number of runs.")
            .Check(AtLeastOne);
        var permanent = Option<int?>("--permanent-exit-code", "CODE",
                "The exit code that makes a message a dead letter at once, without retries.")
            .Check(code => code == 0 ? "The exit code 0 acknowledges a message." : null);
        var filter = new FilterOptions();
        var from = new TailStartOptions("Default: start.");
        var work = new Command("work",
            CommandHelp.Of(
                "Runs a command for each message of a consumer group.",
                "The command gets the message on standard input, and the variables MESSAGE_ID, "
                + "MESSAGE_IDEMPOTENCY_KEY, MESSAGE_TOPIC, MESSAGE_SUBJECT, MESSAGE_PARTITION_KEY, "
                + "MESSAGE_GROUP, MESSAGE_ATTEMPT and MESSAGE_HEADERS (a JSON object). It may run "
                + "as long as it needs. Exit code 0 acknowledges the message. After any other, the "
                + "message is retried, and finally becomes a dead letter with the end of standard "
                + "error. Ctrl+C waits for the running command. With --json, each run prints its "
                + "result, and the command's output goes to standard error. All workers of a group "
                + "must have the same --subject and --header.",
                "gossip work orders --group invoicing -- ./write-invoice"))
        {
            topic, program, group, filter.Subject, filter.Headers, count, permanent,
        };
        from.AddTo(work);
        return work.Follows(async (result, connect, terminal, stop) =>
        {
            var command = new WorkProgram(result.GetValue(program)!, terminal.IsJson, time);
            await using var client = new GroupClient(
                connect, result.GetValue(topic)!, result.GetValue(group)!, terminal, time)
            {
                Filter = filter.Of(result),
                Start = from.ReadForGroup(result, time),
            };
            var runs = new GroupWork(client, command, terminal)
            {
                PermanentCode = result.GetValue(permanent),
            };
            await runs.RunAsync(result.GetValue(count) ?? long.MaxValue, stop);
        });
    }
}
