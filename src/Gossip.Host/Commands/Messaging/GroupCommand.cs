using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip group</c>: manages consumer groups and their dead letters.</summary>
internal static class GroupCommand
{
    /// <summary>Handlers must finish between two retries, or their messages run again.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public static Command Create(TimeProvider time) => new("group",
        CommandHelp.Of(
            "Manages consumer groups.",
            "The workers of a consumer group share the messages of a topic. To run a worker, use "
            + "gossip work or gossip tail --group.",
            "gossip group list"))
    {
        List(), Show(), Reset(time), Delete(), DeadLetters(), Retry(time), Discard(),
    };

    private static Command List()
    {
        var topic = OptionalArgument("TOPIC", "List only this topic's groups.");
        return new Command("list",
            CommandHelp.Of(
                "Lists consumer groups with their workers, lag, duplicates and dead letters.",
                $"{LagText.Help} LOST counts entries. SKIPPED counts the messages of unknown "
                + "types that this node has skipped since its start.",
                "gossip group list orders"))
        {
            topic,
        }.WithWide().Asks<GroupsShape>(
            result => new(HttpMethod.Get, result.GetValue(topic) is { } name
                ? NodeClient.Path(name, "/groups")
                : "/groups"),
            (answer, call) => Print(answer.Groups, call));
    }

    private static Command Show() => One(
        new Command("show", CommandHelp.Of(
            "Shows a consumer group and each of its workers.",
            "gossip group show orders invoicing")).WithWide(),
        (call, path) => call.ShowAsync<GroupShape>(new(HttpMethod.Get, path), group =>
        {
            Print([group], call);
            call.Terminal.Print("");
            call.Terminal.Table(group.Workers,
                ("WORKER", w => w.Name == w.Node ? call.Names.Node(w.Node) : w.Name),
                ("STATE", w => w.State), ("BUCKETS", w => w.Buckets),
                ("NODE", w => call.Names.Node(w.Node)));
        }));

    private static Command Reset(TimeProvider time)
    {
        var position = OptionalArgument("POSITION",
            "What to continue after: a cursor, a position of this node, an event's id, start or "
            + "now.");
        var since = Option<string?>("--since", "TIME",
            $"Continue with the messages published since {StartTime.Forms}. A time without a zone "
            + "is local.");
        var last = Option<int?>("--last", "N", "Continue with the last N messages.")
            .Check(count => count < 0 ? "--last must not be negative." : null);
        var create = Flag("--create", "Create the group if it does not exist.");
        return One(
            new("reset", CommandHelp.Of(
                "Moves a consumer group to another position, on all nodes.",
                "Its workers can keep running. The dead letters of the messages that it will "
                + "handle again are closed.",
                "gossip group reset orders invoicing start"))
            {
                position, since, last, create,
            },
            (call, path) => call.ShowAsync<GroupShape>(
                new(HttpMethod.Post, $"{path}/reset")
                {
                    Content = ApiJson.Content(Ask(call.Result)),
                },
                group => call.Terminal.Print(
                    $"reset group '{group.Name}' of '{group.Topic}'; its lag is {group.Lag}")));

        GroupResetShape Ask(ParseResult result)
        {
            var asked = new GroupResetShape(Create: result.GetValue(create));
            return (result.GetValue(position), result.GetValue(since), result.GetValue(last)) switch
            {
                ({ } after, null, null) => asked with { Position = after },
                (null, { } text, null) => asked with { Since = TailStartOptions.InUtc(text, time) },
                (null, null, { } count) => asked with { Last = count },
                _ => throw CommandException.Usage(
                    "Specify exactly one of POSITION, --since and --last."),
            };
        }
    }

    private static Command Delete() => One(
        new("delete", CommandHelp.Of(
            "Deletes a consumer group on all nodes.",
            "Stop its workers first. Its progress is deleted and its dead letters are closed. The "
            + "topic keeps its messages.",
            "gossip group delete orders invoicing")),
        (call, path) => call.ShowAsync<GroupDeletedShape>(
            new(HttpMethod.Delete, path),
            group => call.Terminal.Print($"deleted group '{group.Name}' of '{group.Topic}'")));

    private static Command DeadLetters() => One(
        new("dead-letters", CommandHelp.Of(
            "Shows the dead letters that still need attention.",
            "Prints the time, the message's id, its type and partition key if it has them, and "
            + "the error. --json adds the message itself.",
            "gossip group dead-letters orders invoicing")),
        async (call, path) =>
        {
            for (long after = -1, next = 0; next > after;)
            {
                var page = await call.Node.GetAsync(
                    $"{path}/dead-letters?after={next}", ApiJson.Shared.PageShape, call.Stop);
                (after, next) = (next, page.Next);
                foreach (var letter in page.Entries.SelectMany(ResponseMapper.Stream).Select(Label))
                {
                    call.Terminal.Print(
                        call.Terminal.IsJson ? ApiJson.Text(letter) : LineOf(letter));
                }
            }
        });

    private static Command Retry(TimeProvider time)
    {
        var id = MessageArgument("Default: all dead letters.");
        return One(
            new("retry", CommandHelp.Of(
                "Sends dead letters back, so that the group handles their messages again.",
                "If retention has deleted a message, the copy in its dead letter is published for "
                + "this group.",
                "gossip group retry orders invoicing"))
            {
                id,
            },
            async (call, path) =>
            {
                var route = $"{path}{LetterPath(call.Result.GetValue(id))}/retry";
                var total = await RetryAllAsync(call, route, time);
                call.Terminal.Print(call.Terminal.IsJson ? ApiJson.Text(total) : LineOf(total));
            });
    }

    private static async Task<SentBackShape> RetryAllAsync(
        ClientCall call, string route, TimeProvider time)
    {
        var total = new SentBackShape(0, 0, HasMore: true);
        while (total.HasMore)
        {
            await Task.Delay(total.SentBack > 0 ? RetryPause : TimeSpan.Zero, time, call.Stop);
            var last =
                await call.Node.SendAsync<SentBackShape>(new(HttpMethod.Post, route), call.Stop);
            total = last with
            {
                SentBack = total.SentBack + last.SentBack,
                Republished = total.Republished + last.Republished,
            };
        }

        return total;
    }

    private static Command Discard()
    {
        var id = MessageArgument("Leave it out with --all.");
        var all = Flag("--all", "Discard all dead letters of the group.");
        return One(
            new("discard", CommandHelp.Of(
                "Closes dead letters without handling their messages, on all nodes.",
                "Their copies stay in the dead-letter topic until they are erased or retention "
                + "deletes them.",
                "gossip group discard orders invoicing --all"))
            {
                id, all,
            },
            (call, path) => call.Result.GetValue(all) == (call.Result.GetValue(id) is null)
                ? DiscardAsync(call, path, call.Result.GetValue(id))
                : throw CommandException.Usage("Specify either the ID of a message or --all."));
    }

    private static Task<DiscardedShape> DiscardAsync(ClientCall call, string path, string? id) =>
        call.ShowAsync<DiscardedShape>(
            new(HttpMethod.Post,
                id is null ? $"{path}/discard?all=true" : $"{path}{LetterPath(id)}/discard"),
            result => call.Terminal.Print($"dead letters discarded: {result.Discarded}"));

    private static Argument<string?> MessageArgument(string help) => OptionalArgument(
        "ID", $"The id of a message, as gossip group dead-letters prints it. {help}");

    /// <summary>The id is checked here, because one such as .. would name another route.</summary>
    private static string LetterPath(string? id) => id is null ? ""
        : MessageReference.Parse(id.Trim()) is { } message ? $"/dead-letters/{message}"
        : throw CommandException.Usage(
            $"'{id}' is not the id of a message. Use one that gossip group dead-letters prints.");

    /// <summary>Adds the arguments that name a group. The action gets the group's path.</summary>
    private static Command One(Command command, Func<ClientCall, string, Task> act)
    {
        var topic = Argument("TOPIC", "The group's topic.");
        var group = Argument("GROUP", "The group's name.");
        command.Arguments.Insert(0, topic);
        command.Arguments.Insert(1, group);
        return command.Asks(async call =>
        {
            await act(
                call, GroupClient.Path(call.Result.GetValue(topic)!, call.Result.GetValue(group)!));
            return ExitCode.Done;
        });
    }

    private static void Print(GroupShape[] groups, ClientCall call)
    {
        var (terminal, names) = (call.Terminal, call.Names);
        terminal.Table(groups,
            ("TOPIC", g => names.Topic(g.Topic)),
            ("GROUP", g => g.Name), ("WORKERS", g => g.Workers.Length),
            ("LAG", g => g.Lag), (Heading.Unless("DUPLICATES", "0"), g => g.Duplicates),
            (Heading.Unless("LOST", "0"), g => g.LostEntries),
            ("DEAD LETTERS", g => g.DeadLetters),
            ("MESSAGES", LagText.Messages), ("OLDEST", LagText.Oldest),
            (Heading.Unless("SKIPPED", "0"), g => g.Skipped));
        foreach (var group in groups)
        {
            Array.ForEach(group.Problems, problem =>
                terminal.Warn($"group '{group.Name}' of '{names.Topic(group.Topic)}': {problem}"));
        }
    }

    private static string LineOf(SentBackShape total) => $"dead letters sent back: {total.SentBack}"
        + (total.Republished == 0
            ? ""
            : $"; published again because retention had deleted the message: {total.Republished}")
        + (total.Unavailable == 0
            ? ""
            : $"; kept because this node has no usable copy of the message: {total.Unavailable}");

    private static StreamShape Label(StreamShape letter) => letter with
    {
        Type = ContentTypes.TypeNameIn(letter.Headers ?? []),
        PartitionKey = letter.Headers?.GetValueOrDefault(Buckets.KeyHeader),
    };

    private static string LineOf(StreamShape letter)
    {
        var line = $"{Terminal.Time(letter.Time)}  "
            + $"{letter.Headers?.GetValueOrDefault("dead-letter-id")}  "
            + (letter.Type is null ? "" : $"type={letter.Type}  ")
            + (letter.PartitionKey is null ? "" : $"key={letter.PartitionKey}  ")
            + letter.Headers?.GetValueOrDefault("dead-letter-error");
        return ControlCharacters.Escape(line.ReplaceLineEndings(" "));
    }
}
