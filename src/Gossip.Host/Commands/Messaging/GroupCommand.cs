using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip group</c>: manages consumer groups and their failed messages.</summary>
internal static class GroupCommand
{
    private const string Stored =
        "the decision is stored; a running worker follows it within a few seconds";

    /// <summary>Handlers must finish between two retries, or their messages run again.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public static Command Create(TimeProvider time) => new("group",
        CommandHelp.Of(
            "Manages consumer groups.",
            "The workers of a consumer group share the messages of a topic. To run a worker, use "
            + "gossip work or gossip tail --group.",
            "gossip group list"))
    {
        List(), Show(), Pause(), Resume(), Reset(time), Delete(), Failing(), GiveUp(),
        DeadLetters(), Retry(time), Discard(),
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
            if (group.WorkersUnknown == true)
            {
                call.Terminal.Print("workers: not stored in the database");
                return;
            }

            call.Terminal.Table(group.Workers,
                ("WORKER", w => NameOf(w, call)),
                ("STATE", w => w.State), ("BUCKETS", w => w.Buckets),
                ("NODE", w => call.Names.Node(w.Node)));
        }));

    private static Command Pause() => PauseOrResume(new("pause", CommandHelp.Of(
        "Pauses a consumer group on all nodes, or one of its workers.",
        "It waits up to 20 seconds for running handlers, and fails if a worker has not stopped by "
        + "then. The pause of a group also applies to workers that start later. That of one worker "
        + "lasts until its node restarts, and the other workers take over its keys. In a "
        + "memory topic, the waiting messages still expire.",
        "gossip group pause orders invoicing")));

    private static Command Resume() => PauseOrResume(new("resume", CommandHelp.Of(
        "Resumes a paused consumer group, or one of its workers.",
        "A worker that was paused by itself, or has started paused, must be resumed with --worker.",
        "gossip group resume orders invoicing")));

    private static Command PauseOrResume(Command command)
    {
        var option = Option<string?>("--worker", "NAME",
            "Only this worker: its name, or the name or DID of its node.");
        command.Options.Add(option);
        return One(command, async (call, path) =>
        {
            var (name, pauses) = (call.Result.GetValue(option), command.Name == "pause");
            var query = name is null ? "" : $"?worker={Uri.EscapeDataString(name)}";
            var group = await call.Node.SendAsync<GroupShape>(
                new(HttpMethod.Post, $"{path}/{command.Name}{query}"), call.Stop);
            var subject = (name is null ? "" : $"worker '{name}' of ")
                + $"group '{group.Name}' of '{call.Names.Topic(group.Topic)}'";
            if (group.Pending == true)
            {
                var states = group.Workers.Select(w => $" '{NameOf(w, call)}' is {w.State}.");
                throw new CommandException(ExitCode.Failed, "pause-pending",
                    $"The decision to {command.Name} the {subject} is stored, but a worker has not "
                    + $"followed yet, or another decision has replaced it.{string.Concat(states)} "
                    + "To follow the states of the workers, use gossip group show.");
            }

            call.Terminal.Print(call.Terminal.IsJson ? ApiJson.Text(group)
                : group.WorkersUnknown == true ? Stored
                : $"{command.Name}d {subject}");
            if (!pauses)
            {
                PrintNotices(group, call);
            }
        });
    }

    private static string NameOf(GroupWorkerShape worker, ClientCall call) =>
        worker.Name != worker.Node ? worker.Name : worker.NodeName ?? call.Names.Node(worker.Node);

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

    private static Command Failing()
    {
        var limit = Option("--limit", "N", "The most messages to list, from 1 to 10000.", 100);
        return One(
            new("failing", CommandHelp.Of(
                "Shows the messages that have failed and wait for their next attempt.",
                "Prints the time of the first failure, the message's id, its type and partition "
                + "key if it has them, its attempts, the earliest time of the next one, and the "
                + "last error.",
                "gossip group failing orders invoicing"))
            {
                limit,
            },
            (call, path) => call.ShowAsync<FailingMessagesShape>(
                new(HttpMethod.Get, $"{path}/failing?limit={call.Result.GetValue(limit)}"),
                list =>
                {
                    Array.ForEach(list.Messages, message => call.Terminal.Print(LineOf(message)));
                    if (list.Messages.Length < list.Total)
                    {
                        call.Terminal.Note($"listed {list.Messages.Length} of {list.Total}; "
                            + (list.Messages.Length == call.Result.GetValue(limit)
                                ? "to see more, raise --limit"
                                : "this node does not hold the others"));
                    }
                }));
    }

    private static Command GiveUp()
    {
        var id = Argument("ID", "The id of the message, as gossip group failing prints it.");
        return One(
            new("give-up", CommandHelp.Of(
                "Makes a failing message a dead letter, so that later ones with its key continue.",
                "It waits until the message's worker has written the dead letter. If no worker "
                + "does so, it says that the decision is stored for the next one.",
                "gossip group give-up orders invoicing ID"))
            {
                id,
            },
            (call, path) => DecideAsync(
                call, $"{path}/failing/give-up?id={Reference(call.Result.GetValue(id)!)}",
                "the message is a dead letter now",
                "the message is not a dead letter yet; it becomes one when a worker gets to it"));
    }

    private static Task<DecisionShape> DecideAsync(
        ClientCall call, string route, string done, string pending) =>
        call.ShowAsync<DecisionShape>(
            new(HttpMethod.Post, route),
            answer => call.Terminal.Print(
                !answer.Pending ? done : answer.WorkersUnknown == true ? Stored : pending));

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
        var id = MessageArgument("It can also be a failing message. Default: all dead letters.");
        return One(
            new("retry", CommandHelp.Of(
                "Sends dead letters back to the group, or retries one failing message now.",
                "If retention has deleted a message, the copy in its dead letter is published for "
                + "this group.",
                "gossip group retry orders invoicing"))
            {
                id,
            },
            async (call, path) =>
            {
                var one = call.Result.GetValue(id);
                try
                {
                    var total = await RetryAllAsync(call, $"{path}{LetterPath(one)}/retry", time);
                    call.Terminal.Print(
                        call.Terminal.IsJson ? ApiJson.Text(total) : LineOf(total, call));
                    if (total.Unavailable > 0 && call.Database is not null)
                    {
                        call.Terminal.Note(
                            "A running node may be able to retry the dead letters that were kept. "
                            + "Start an instance if none runs, or ask one with --api.");
                    }
                }
                catch (CommandException e)
                    when (e.Code == GossipErrorCodes.DeadLetterUnknown && one is not null)
                {
                    await RetryFailingAsync(call, path, Reference(one));
                }
            });
    }

    private static async Task RetryFailingAsync(ClientCall call, string path, MessageReference id)
    {
        try
        {
            await DecideAsync(
                call, $"{path}/failing/retry-now?id={id}", "the message's worker will retry it now",
                "no worker has the message; it is retried when one takes it");
        }
        catch (CommandException e) when (e.Code == GossipErrorCodes.FailingMessageUnknown)
        {
            throw new CommandException(e.ExitCode, GossipErrorCodes.DeadLetterUnknown,
                $"This node knows {id} neither as a dead letter nor as a failing message of the "
                + "group. It may be finished already, which gossip find shows. Use an id that "
                + "gossip group dead-letters or gossip group failing prints.");
        }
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

    private static string LetterPath(string? id) =>
        id is null ? "" : $"/dead-letters/{Reference(id)}";

    /// <summary>The id is checked here, because one such as .. would name another route.</summary>
    private static MessageReference Reference(string id) => MessageReference.Parse(id.Trim())
        ?? throw CommandException.Usage(
            $"'{id}' is not the id of a message. Use one that gossip group dead-letters or gossip "
            + "group failing prints.");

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
            ("GROUP", g => g.Name),
            ("WORKERS", g => g.WorkersUnknown == true ? "?" : g.Workers.Length),
            ("LAG", g => g.Lag), (Heading.Unless("DUPLICATES", "0"), g => g.Duplicates),
            (Heading.Unless("LOST", "0"), g => g.LostEntries),
            ("DEAD LETTERS", g => g.DeadLetters),
            ("MESSAGES", LagText.Messages), ("OLDEST", LagText.Oldest),
            (Heading.Unless("SKIPPED", "0"), g => g.Skipped),
            (Heading.Unless("FAILING", "0"), g => g.FailingMessages));
        foreach (var group in groups)
        {
            Array.ForEach(group.Problems, problem =>
                terminal.Warn($"group '{group.Name}' of '{names.Topic(group.Topic)}': {problem}"));
            PrintNotices(group, call);
        }
    }

    /// <summary>Each notice ends with a command. A node of release 0.6.0 sends none.</summary>
    private static void PrintNotices(GroupShape group, ClientCall call) =>
        Array.ForEach(
            group.Notices ?? [],
            notice => call.Terminal.Note(ShellCommand.AddOptions(notice, call.Again)));

    private static string LineOf(SentBackShape total, ClientCall call) =>
        $"dead letters sent back: {total.SentBack}"
        + (total.Republished == 0
            ? ""
            : $"; published again because retention had deleted the message: {total.Republished}")
        + (total.Unavailable == 0 ? ""
            : call.Database is not null
                ? $"; kept because they cannot be retried through the database: {total.Unavailable}"
            : $"; kept because this node has no usable copy of the message: {total.Unavailable}");

    private static StreamShape Label(StreamShape letter) => letter with
    {
        Type = ContentTypes.TypeNameIn(letter.Headers ?? []),
        PartitionKey = letter.Headers?.GetValueOrDefault(Buckets.KeyHeader),
    };

    private static string LineOf(StreamShape letter) => LineOf(
        letter.Time, letter.Headers?.GetValueOrDefault("dead-letter-id"), letter.Type,
        letter.PartitionKey, letter.Headers?.GetValueOrDefault("dead-letter-error"));

    private static string LineOf(FailingMessageShape message) => LineOf(
        message.FailingSince, message.Id, message.Type, message.PartitionKey,
        $"attempts={message.Attempts}  "
        + (message.GivenUp ? "given up" : $"next={TimeOf(message.NextAttempt)}")
        + (message.LastError is null ? "" : $"  {message.LastError}"));

    private static string TimeOf(long? time) => time is { } known ? Terminal.Time(known) : "-";

    private static string LineOf(long? time, string? id, string? type, string? key, string? rest)
    {
        var line = $"{TimeOf(time)}  {id}  "
            + (type is null ? "" : $"type={type}  ")
            + (key is null ? "" : $"key={key}  ")
            + rest;
        return ControlCharacters.Escape(line.ReplaceLineEndings(" "));
    }
}
