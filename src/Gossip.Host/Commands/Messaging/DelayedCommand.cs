using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip delayed</c>: lists and cancels the messages that wait for their time.
/// </summary>
internal static class DelayedCommand
{
    public static Command Create() => new("delayed",
        CommandHelp.Of(
            "Lists and cancels delayed messages.",
            "To delay a message, use gossip publish with --delay.",
            "gossip delayed list reminders"))
    {
        List(), Cancel(),
    };

    private static Argument<string> Topic() =>
        Argument("TOPIC", "The topic to which the messages will be published.");

    private static Command List()
    {
        var topic = Topic();
        return new Command("list", CommandHelp.Of(
            "Prints the messages that wait, earliest first, and the recurring messages.",
            "It includes those in the outboxes of the node's application. With --json, it prints "
            + "one object for each page, in the order of the ids.",
            "gossip delayed list reminders"))
        {
            topic,
        }.WithWide().Asks(async call =>
        {
            var path = NodeClient.Path(call.Result.GetValue(topic)!, "/delayed?limit=1000");
            var messages = new List<DelayedMessageShape>();
            var recurring = new List<RecurringShape>();
            for (var after = ""; after is not null;)
            {
                var shown = await call.ShowAsync<DelayedPageShape>(
                    new(HttpMethod.Get, $"{path}&after-id={Uri.EscapeDataString(after)}"),
                    page => messages.AddRange(page.Messages));
                recurring.AddRange(shown.Recurring ?? []);
                after = shown.Next;
            }

            if (!call.Terminal.IsJson && (messages.Count > 0 || recurring.Count == 0))
            {
                call.Terminal.Table(
                    messages.OrderBy(message => message.DueAt),
                    ("DUE", m => Terminal.Time(m.DueAt)),
                    ("ID", m => m.MessageId),
                    ("BYTES", m => m.Bytes),
                    ("SUBJECT", m => m.Subject),
                    (Heading.Unless("TYPE", "-"), m => m.Type ?? "-"),
                    (Heading.Unless("KEY", "-"), m => m.PartitionKey ?? "-"),
                    (Heading.Unless("WAITS IN", "topic"), m => m.InOutbox ? "outbox" : "topic"));
            }

            if (!call.Terminal.IsJson && recurring.Count > 0)
            {
                PrintRecurring(call, recurring);
            }

            return ExitCode.Done;
        });
    }

    private static void PrintRecurring(ClientCall call, List<RecurringShape> recurring) =>
        call.Terminal.Table(
            recurring.OrderBy(message => message.NextAt),
            ("RECURRING", m => m.Name),
            ("CRON", m => m.Cron),
            ("ZONE", m => m.TimeZone),
            ("LAST", m => m.LastAt is { } last ? Terminal.Time(last) : "never"),
            ("NEXT", m => Terminal.Time(m.NextAt)),
            ("STATE", m => (m.Overdue ? "overdue" : "waiting")
                + (m.DeclaredHere || call.Database is not null ? "" : ", not declared here")));

    private static Command Cancel()
    {
        var topic = Topic();
        var id = Argument("ID", "The delay key or the message id, as gossip publish prints it.")
            .Check(text => text is "" ? "The id cannot be empty." : null);
        return new Command("cancel", CommandHelp.Of(
            "Cancels a delayed message.",
            "Exits with 1 if no such message is waiting at this node. A node that does not learn "
            + "of the cancellation in time still publishes the message.",
            "gossip delayed cancel reminders order-17"))
        {
            topic, id,
        }.Asks(async call =>
        {
            var result = await call.ShowAsync<CancellationShape>(
                CreateCancellation(call.Result.GetValue(topic)!, call.Result.GetValue(id)!),
                answer => call.Terminal.Print(answer.Canceled
                    ? $"canceled {answer.MessageId}"
                    : $"{answer.MessageId} is not waiting here; it may have been published"));
            return result.Canceled ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static HttpRequestMessage CreateCancellation(string topic, string id) => new(
        HttpMethod.Post, NodeClient.Path(topic, $"/cancel-delayed?id={Uri.EscapeDataString(id)}"));
}
