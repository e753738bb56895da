using System.CommandLine;
using System.Text.Json;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip withdrawn</c>: deals with messages that a fork or a revocation withdrew.
/// </summary>
internal static class WithdrawnCommand
{
    public static Command Create() => new("withdrawn",
        CommandHelp.Of(
            "Recovers or discards withdrawn messages.",
            "A fork, a revocation or a take-over can withdraw acknowledged messages. A node that "
            + "holds any is degraded until they are published again or discarded.",
            "gossip withdrawn list"))
    {
        List(),
        Export(),
        Import(),
        Republish(),
        Discard(),
    };

    private static Argument<string> Topic() => Argument("TOPIC", "The topic of the messages.");

    private static Option<string?> Author() =>
        Option<string?>("--author", "DID", "Only the messages of this node.");

    private static string PathOf(string topic, string action, string? author) =>
        NodeClient.Path(topic, $"/withdrawn{action}?")
        + (author is null ? "" : $"author={Uri.EscapeDataString(author)}");

    private static Command List() => new Command("list", CommandHelp.Of(
        "Counts the withdrawn messages that this node holds.",
        "After a fork, their author publishes them again by itself when it is connected.",
        "gossip withdrawn list"))
        .WithWide().Asks<WithdrawalsShape>(
            _ => new(HttpMethod.Get, "/withdrawn"),
            (all, call) => call.Terminal.Table(
                all.Withdrawals,
                ("TOPIC", row => call.Names.Topic(row.Topic)),
                ("MESSAGES", row => row.Messages),
                ("CAUSE", row => row.Cause),
                ("AUTHOR", row => call.Names.Node(row.Author))));

    private static Command Export()
    {
        var (topic, author) = (Topic(), Author());
        return new Command("export", CommandHelp.Of(
            "Prints the withdrawn messages of a topic.",
            "Each line is one message as JSON, with its id, author, time, data and headers.",
            "gossip withdrawn export site@hub"))
        {
            topic, author,
        }.Asks(async call =>
        {
            var path = PathOf(call.Result.GetValue(topic)!, "", call.Result.GetValue(author));
            for (var next = ""; next is not null;)
            {
                var page = await call.Node.GetAsync(
                    $"{path}&next={Uri.EscapeDataString(next)}", ApiJson.Shared.WithdrawnPageShape,
                    call.Stop);
                foreach (var message in page.Messages)
                {
                    call.Terminal.Print(
                        JsonSerializer.Serialize(message, ApiJson.Shared.WithdrawnMessageShape));
                }

                next = page.Next;
            }

            return ExitCode.Done;
        });
    }

    private static Command Import()
    {
        var topic = Topic();
        var file = Argument("FILE", "The exported lines, or - for standard input.");
        return new Command("import", CommandHelp.Of(
            "Publishes withdrawn messages from an export.",
            "It writes the same copies as republish, and also works after discard. If you repeat "
            + "it, readers recognize the copies by their message ids.",
            "gossip withdrawn import site@hub withdrawn.ndjson"))
        {
            topic, file,
        }.Asks(async call =>
        {
            await using var export = OpenExport(call.Result.GetValue(file)!);
            var imported = await WithdrawnImport.RunAsync(
                call.Node, call.Result.GetValue(topic)!, export, call.Stop);
            call.Terminal.Print(call.Terminal.IsJson
                ? ApiJson.Text(imported)
                : $"{Plural.Of(imported.Messages, "message")} imported");
            return ExitCode.Done;
        });
    }

    private static Stream OpenExport(string path) => path switch
    {
        "-" when !StandardStream.IsClosed(StandardStream.Input) => Console.OpenStandardInput(),
        "-" or "" => throw CommandException.Usage("There is no input. Specify the export's file."),
        _ => CommandException.Reading(() => File.OpenRead(path)),
    };

    private static Command Republish()
    {
        var topic = OptionalArgument("TOPIC", "The topic of the messages. Default: all topics.");
        var author = Author();
        return new Command("republish", CommandHelp.Of(
            "Publishes the withdrawn messages of one topic or of all topics again.",
            "This node becomes their author. They keep their headers, keys and message ids. It "
            + "is safe to repeat, also on another node. With --json, each topic gets one line.",
            "gossip withdrawn republish"))
        {
            topic, author,
        }.Asks(async call =>
        {
            var did = call.Result.GetValue(author);
            if (call.Result.GetValue(topic) is not { } name)
            {
                return await RepublishAllAsync(call, did);
            }

            await RepublishAsync(call, name, did, "");
            return ExitCode.Done;
        });
    }

    /// <summary>A topic to which this node may not write must not hold up the others.</summary>
    private static async Task<int> RepublishAllAsync(ClientCall call, string? author)
    {
        var all = await call.Node.GetAsync(
            "/withdrawn", ApiJson.Shared.WithdrawalsShape, call.Stop);
        var topics = all.Withdrawals.Select(row => row.Topic).Distinct().ToList();
        if (topics.Count == 0)
        {
            call.Terminal.Note("this node has no withdrawn messages");
        }

        var exitCode = ExitCode.Done;
        foreach (var topic in topics)
        {
            try
            {
                await RepublishAsync(call, topic, author, $" in {topic}");
            }
            catch (CommandException e) when (e.ExitCode != ExitCode.Unreachable)
            {
                exitCode = call.Terminal.Fail(new(e.ExitCode, e.Code, $"{topic}: {e.Message}", e));
            }
        }

        return exitCode;
    }

    private static Task<WithdrawnSettledShape> RepublishAsync(
        ClientCall call, string topic, string? author, string suffix) =>
        call.ShowAsync<WithdrawnSettledShape>(
            new(HttpMethod.Post, PathOf(topic, "/republish", author)),
            settled => call.Terminal.Print(
                $"{Plural.Of(settled.Messages, "message")} published again{suffix}"));

    private static Command Discard()
    {
        var (topic, author) = (Topic(), Author());
        return new Command("discard", CommandHelp.Of(
            "Gives up the withdrawn messages of a topic.",
            "This cannot be undone on this node, so export them first. Other nodes keep their "
            + "own lists.",
            "gossip withdrawn discard site@hub"))
        {
            topic, author,
        }.Asks<WithdrawnSettledShape>(
            result => new(
                HttpMethod.Post,
                PathOf(result.GetValue(topic)!, "/discard", result.GetValue(author))),
            settled => $"{Plural.Of(settled.Messages, "message")} discarded");
    }
}
