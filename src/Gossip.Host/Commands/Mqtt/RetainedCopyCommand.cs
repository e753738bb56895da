using System.CommandLine;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt retained copy</c>: copies another broker's retained messages.</summary>
internal static class RetainedCopyCommand
{
    private const string DropAdvice =
        "Mosquitto drops messages that exceed max_queued_messages or max_queued_bytes. Set both to "
        + "0 there, or copy in parts with --filter.";

    public static Command Create(TimeProvider time)
    {
        var broker = new BrokerOptions();
        var filters = Option<string[]>("--filter", "FILTER",
            "Copy only the names that match. Can be repeated. Default: #, which leaves out names "
            + "that begin with $.")
            .Check(all => all.Select(RetainedCommand.RefusalOfFilter)
                .FirstOrDefault(refusal => refusal is not null));
        var replace = Flag("--replace",
            "Also replace the node's own values and deletions. Otherwise they are kept, because "
            + "they may come from clients that have already moved.");
        var prune = Flag("--prune",
            "Delete the values of earlier copies that this broker does not have, including those "
            + "from other brokers. It needs the right to read $SYS/#, and no --filter.");
        var topic = RetainedCommand.Topic();
        var acks = new AcksOptions();
        var command = new Command("copy", CommandHelp.Of(
            "Copies the retained messages of a running broker.",
            "The messages keep their QoS, expiry and properties. It is safe to run again, and "
            + "deletes nothing without --prune. It exits with 1 if a message is known to be "
            + "missing.",
            "gossip mqtt retained copy mqtt://old-broker:1883 --user admin --password-file secret"))
        {
            filters, replace, prune, topic,
        };
        broker.AddTo(command);
        acks.AddWaitingTo(command);
        return command.Asks(async call =>
        {
            var result = call.Result;
            var chosen = result.GetValue(filters) ?? [];
            using var reader = new BrokerReader(broker.Of(result), time);
            var wanted = chosen is [] ? ["#"] : chosen;
            await reader.ReadAsync(wanted, call.Stop);
            var messages = reader.Messages;
            var target = new RetainedMessages(call.Node, result.GetValue(topic)!);
            var copy =
                new RetainedCopy(call.Node, target, acks.Of(result), result.GetValue(replace))
                {
                    Filters = wanted,
                    Prunes = result.GetValue(prune) && chosen is [] && reader.HasAll,
                };
            var outcome = await copy.RunAsync(messages, call.Stop);
            outcome = outcome with { Missing = chosen is [] ? reader.Missing : null };
            Print(outcome, messages.Length, call.Terminal);
            var isComplete = outcome is { Refused: [], Missing: null or 0 }
                && (outcome.Stale is [] || !result.GetValue(prune));
            return isComplete ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static void Print(RetainedCopyShape outcome, int received, Terminal terminal)
    {
        terminal.Print(terminal.IsJson
            ? CommandJson.Text(outcome)
            : $"{outcome.Copied} copied, {outcome.Unchanged} unchanged, {outcome.Kept.Length} "
                + $"kept, {outcome.Refused.Length} refused"
                + (outcome.Deleted > 0 ? $", {outcome.Deleted} deleted" : ""));
        if (outcome.Stale is [var stale, ..])
        {
            terminal.Warn(
                $"The node keeps values of an earlier copy, such as '{stale}', that the broker has "
                + "not sent. --prune deletes them if the broker is known to have sent all "
                + "messages. If they were changing meanwhile, try again.");
        }

        if (outcome.Kept is [var first, ..])
        {
            terminal.Warn(
                $"The node keeps its own value for some names, such as '{first}'. To replace "
                + "them, add --replace.");
        }

        foreach (var (name, reason) in outcome.Refused)
        {
            terminal.Warn($"The node has refused '{name}': {reason}");
        }

        if (outcome.Missing > 0)
        {
            terminal.Warn(
                $"The broker counts {outcome.Missing} more retained messages than it has sent. "
                + "The user may lack the right to read them, their names may begin with $, or "
                + $"they may have just expired. {DropAdvice}");
        }
        else if (received == 0)
        {
            terminal.Warn(
                "The broker has sent no retained messages. If it has some, check that the user "
                + "may read them.");
        }
        else if (outcome.Missing is null)
        {
            terminal.Warn(
                "It is unknown whether the broker has sent all messages. That is checked only "
                + "without --filter, and if the user may read $SYS/#."
                + (received >= BrokerReader.QueuedMax ? $" {DropAdvice}" : ""));
        }
    }
}
